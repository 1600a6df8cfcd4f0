# Container image for Reeve. The build context is an installed package or a built checkout.
#   docker build --tag reeve --file deploy/docker/Dockerfile .
#   docker run reeve --help
ARG NODE=24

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
ENTRYPOINT ["reeve"]
CMD ["--help"]
