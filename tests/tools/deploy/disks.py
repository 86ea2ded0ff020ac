"""Stands in for a storage driver: each claim gets a folder, which every machine can mount."""
import os

ANY_MACHINE = {"required": {"nodeSelectorTerms": [
    {"matchExpressions": [{"key": "kubernetes.io/hostname", "operator": "Exists"}]}]}}


def provide_disks(api, folder):
    def provide(claim):
        about, spec = claim["metadata"], claim["spec"]
        if os.path.exists(disk := f"{folder}/disks/{about['uid']}"):
            return
        os.makedirs(f"{disk}/lost+found", 0o700)
        api.call("POST", "/api/v1/persistentvolumes", {
            "metadata": {"name": about["uid"]},
            "spec": {"capacity": spec["resources"]["requests"], "accessModes": spec["accessModes"],
                     "storageClassName": spec.get("storageClassName"), "local": {"path": disk},
                     "nodeAffinity": ANY_MACHINE,
                     "claimRef": {key: about[key] for key in ("namespace", "name", "uid")}}})
    api.watch("/api/v1/persistentvolumeclaims", provide)
