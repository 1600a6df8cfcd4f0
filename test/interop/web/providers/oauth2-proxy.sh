#!/bin/sh
# Runs oauth2-proxy on loopback. It sends X-Forwarded-Email and X-Forwarded-Groups to the console.
# The provider must allow the redirect http://127.0.0.1:PORT/oauth2/callback.
set -eu
usage='Usage: oauth2-proxy.sh PORT ISSUER CONSOLE_URL [FLAG]...'
port=${1:?$usage} issuer=${2:?$usage} upstream=${3:?$usage}
shift 3
exec "$HOME/.cache/reeve-peers/bin/oauth2-proxy" --http-address="127.0.0.1:$port" --upstream="$upstream" \
  --provider=oidc --oidc-issuer-url="$issuer" --client-id=reeve --client-secret=reeve-client-secret \
  --redirect-url="http://127.0.0.1:$port/oauth2/callback" --scope='openid email profile groups' \
  --code-challenge-method=S256 --insecure-oidc-skip-nonce=false --email-domain='*' --skip-provider-button \
  --cookie-secure=false --cookie-secret=00000000000000000000000000000000 "$@"
