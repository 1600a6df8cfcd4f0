# Container image for Reeve. The build context is an installed package or a built checkout.
#   docker build --tag reeve --file deploy/docker/Dockerfile .
#   docker run --volume reeve:/data --publish 127.0.0.1:7338:7338 reeve
#   docker run reeve --help
ARG NODE=26

FROM node:${NODE}-slim AS build
WORKDIR /opt/reeve
COPY package.json ./
COPY bin ./bin
COPY dist ./dist
RUN npm install --omit=dev --ignore-scripts --no-package-lock --no-audit --no-fund

FROM node:${NODE}-slim
COPY --from=build /opt/reeve /opt/reeve
RUN ln -s /opt/reeve/bin/reeve.js /usr/local/bin/reeve && install -d -o node -g node /data
USER node
WORKDIR /data
VOLUME /data
# Only "reeve serve" reads these. Its coordinator stays on the loopback address.
ENV REEVE_HTTP_HOST=* REEVE_HTTP_PLAIN=1
EXPOSE 7338
ENTRYPOINT ["reeve"]
CMD ["serve"]
