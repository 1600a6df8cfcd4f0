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
# The image has the optional libraries too. This version of the OpenTelemetry API works beside every later one.
RUN npm pkg delete devDependencies peerDependencies peerDependenciesMeta
RUN npm install --ignore-scripts --no-package-lock --no-audit --no-fund mysql2@3 @aws-sdk/credential-provider-node@3 @opentelemetry/api@1.1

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
