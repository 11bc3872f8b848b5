#!/bin/sh
# Makes the certificates of --silo-tls in the folder $1, unless they are there: an authority, a silo's, and an Orleans client's.
# $2 is the name of the cluster, $3 the user that the silos run as.
# $4, if given, is the absolute path of a folder that receives only what a client needs.
set -eu
umask 077
cd "$1"

if [ ! -e complete ]; then
  openssl req -x509 -newkey rsa:3072 -nodes -days 3650 -subj "/CN=Orleans authority of $2" \
    -addext basicConstraints=critical,CA:TRUE,pathlen:0 -addext keyUsage=critical,keyCertSign \
    -keyout authority.key -out authority.pem
  for name in silo client; do
    openssl req -newkey rsa:3072 -nodes -subj "/CN=$name.$2" -keyout "$name.key" -out "$name.csr"
    printf 'subjectAltName=DNS:%s\nextendedKeyUsage=serverAuth,clientAuth\n' "$name.$2" >"$name.extensions"
    openssl x509 -req -in "$name.csr" -CA authority.pem -CAkey authority.key -CAcreateserial -days 3650 \
      -extfile "$name.extensions" -out "$name.pem"
  done
  # Without its key, the authority signs no other certificate.
  rm -f authority.key ./*.csr ./*.extensions ./*.srl
  chown "$3" . ./*.pem ./*.key
  touch complete
fi

if [ -n "${4:-}" ]; then
  cp authority.pem client.pem client.key "$4"
  chown "$3" "$4/authority.pem" "$4/client.pem" "$4/client.key"
fi
