# Runs three replicas. First pack the tarballs as README.md describes, and then run:
#   SHOP_KEY=$(openssl rand -hex 32) SHOP_TOKEN=a-token-for-this-trial docker compose up --build
# The web page is at localhost:8081. The replicas find each other by host name, so a container may restart with a new
# address.
x-shop: &shop
  build: { context: ., dockerfile: Containerfile }
  environment:
    SHOP_MEMBERS: shop-0 shop-1 shop-2
    SHOP_KEY: ${SHOP_KEY:?make one with openssl rand -hex 32}
    SHOP_SECONDARY_KEY: ${SHOP_SECONDARY_KEY:-}
    SHOP_TOKEN: ${SHOP_TOKEN:?choose one of at least 16 characters}
  restart: unless-stopped
  # A stopping replica may wait up to 20 s for another replica that is still loading the orders.
  stop_grace_period: 30s
  healthcheck:
    test: [CMD, node, -e, "fetch('http://localhost:8080/readyz').then(({ ok }) => process.exit(ok ? 0 : 1))"]
    interval: 5s

services:
  shop-0: { <<: *shop, hostname: shop-0, ports: ['8081:8080'], volumes: ['shop-0:/data'] }
  shop-1: { <<: *shop, hostname: shop-1, ports: ['8082:8080'], volumes: ['shop-1:/data'] }
  shop-2: { <<: *shop, hostname: shop-2, ports: ['8083:8080'], volumes: ['shop-2:/data'] }

volumes: { shop-0: {}, shop-1: {}, shop-2: {} }
