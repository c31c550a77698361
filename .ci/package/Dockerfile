# Build it in a release's directory, beside the archive for your processor.
# The first stage is Debian with ca-certificates, which a gateway's TLS needs.
FROM --platform=$BUILDPLATFORM buildpack-deps:bookworm-curl AS files
ARG TARGETARCH
COPY comanda_*_linux_*.tar.gz /release/
RUN mkdir -p /image/usr/bin /image/etc/ssl/certs /state/data /state/backups && chmod 700 /state/*
RUN tar -C /image/usr/bin -xf /release/comanda_*_linux_$(echo $TARGETARCH | sed 's/^arm$/armv7/').tar.gz comanda
RUN cp /etc/ssl/certs/ca-certificates.crt /image/etc/ssl/certs/

FROM scratch
COPY --from=files /image/ /
COPY --from=files --chown=65532:65532 /state/ /
USER 65532:65532
ENV PATH=/usr/bin TMPDIR=/data COMANDA_DB=/data/comanda.db COMANDA_SETUP_ADDR=0.0.0.0:8080
WORKDIR /data
VOLUME /data
EXPOSE 8080
HEALTHCHECK --interval=30s --start-period=10s CMD ["comanda", "health"]
ENTRYPOINT ["comanda"]
CMD ["serve"]
