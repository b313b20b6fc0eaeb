// A module imports its styles with: import "./name.css";
declare module "*.css";
