import { setting } from "../base/storage.ts";

const keysSetting = setting("keys");

/** Whether single-key shortcuts are enabled. Users of speech input turn them off. */
export const singleKeys = (): boolean => keysSetting() !== "off";
export const setSingleKeys = (on: boolean): void => keysSetting.set(on ? "on" : "off");
