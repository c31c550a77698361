# comanda listens beyond its container only with a user. Write the password of "admin" into admin.secret, then:
#   chmod 600 admin.secret && sudo chown 65532 admin.secret
#   export COMANDA_MACHINE=$(cat /etc/machine-id)
#   docker compose up -d --build
name: comanda # names the volume, so that the next release's directory finds the same data
services:
  comanda:
    build: .
    restart: unless-stopped
    stop_grace_period: 40s
    read_only: true
    cap_drop: [ALL]
    security_opt: ["no-new-privileges:true"]
    # For other machines, sign the orders, remove 127.0.0.1 here, and set COMANDA_HOST to this box's address.
    ports: ["127.0.0.1:8080:8080"]
    environment:
      COMANDA_ADMIN_PASSWORD_FILE: /run/secrets/admin
      # It tells the file from a copy on another box, so keep it out of this file and of .env, which get copied too.
      COMANDA_MACHINE: ${COMANDA_MACHINE:?export a name that only this box has}
    secrets: [admin]
    volumes: ["data:/data"]
secrets:
  admin:
    file: admin.secret
volumes:
  data:
