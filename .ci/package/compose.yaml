# Start comanda, and print the code with which you set it up at http://THIS-BOX:8080:
#   export COMANDA_MACHINE=$(cat /etc/machine-id) LISTEN=0.0.0.0
#   docker compose up -d --build --wait
#   docker compose exec comanda comanda code
name: comanda # names the volumes, so that the next release's directory finds the same data
services:
  comanda:
    build: .
    restart: unless-stopped
    stop_grace_period: 40s # a stop waits up to 25 s for a request that can't be repeated
    read_only: true
    cap_drop: [ALL]
    security_opt: ["no-new-privileges:true"]
    # It has no default, so that an upgrade opens no address by itself.
    ports: ["${LISTEN:?export 0.0.0.0 for the network of the shop, or 127.0.0.1 for this box alone}:8080:8080"]
    environment:
      # It tells the file from a copy on another box, so keep it out of this file and of .env, which get copied too.
      COMANDA_MACHINE: ${COMANDA_MACHINE:?export a name that only this box has}
      COMANDA_BACKUP_DIR: /backups
    volumes: ["data:/data", "backups:/backups"]
volumes:
  data:
  backups:
