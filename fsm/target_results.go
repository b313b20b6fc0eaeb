package fsm

// SecretPushKey is the key of the secret that holds the cluster's private key for Web Push.
const SecretPushKey = "push/key"
