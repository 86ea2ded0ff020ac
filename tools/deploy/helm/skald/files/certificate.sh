# Makes this pod's certificate. The node's own container never sees the key of the authority.
cd /run/skald
rm -rf new
mkdir new
ln -s /etc/authority/tls.crt new/authority.pem
ln -s /etc/authority/tls.key new/authority.key
touch new/revoked.pem  # the chart uses no revocation list
skald cert --dir new --env Prod "$POD" >/dev/null
cat new/authority.pem >authority.pem
mv "new/$POD.pem" node.pem
mv "new/$POD.key" node.key
rm -r new
