#include "cli/examples.h"

#include <utility>

namespace swarm::ctl {
namespace {

// tests/integration/guide/help_examples_test.py runs these lines. The names are those of
// docs/guide.
constexpr std::pair<std::string_view, std::string_view> kExamples[] = {
    {"access grant", "swarmctl access grant ann --role deployer --stack blog --out ~/ann"},
    {"access inspect", "swarmctl access inspect ann"},
    {"access ls", "swarmctl access ls"},
    {"access renew", "swarmctl access renew ann --out ~/ann-renewed"},
    {"access revoke", "swarmctl access revoke ann"},
    {"access update", "swarmctl access update ann --limit tasks=4,memory=1GiB"},
    {"access update", "swarmctl access update ann --allow domain:blog.example.com"},
    {"audit", "swarmctl audit --since 24h"},
    {"audit", "swarmctl audit --user ann"},
    {"backup cancel", "swarmctl backup cancel"},
    {"backup enable", "swarmctl backup enable s3:https://s3.example.com/shop-backups"},
    {"backup key", "swarmctl backup key shop-backups.key"},
    {"backup ls", "swarmctl backup ls"},
    {"backup restore", "swarmctl backup restore shop_data"},
    {"backup resume", "swarmctl backup resume"},
    {"backup run", "swarmctl backup run"},
    {"backup unlock", "swarmctl backup unlock"},
    {"backup verify", "swarmctl backup verify"},
    {"cluster upgrade", "swarmctl cluster upgrade --dry-run"},
    {"cluster upgrade", "swarmctl cluster upgrade"},
    {"completion bash", "swarmctl completion bash > swarmctl.bash"},
    {"context create",
     "swarmctl context create work tcp://m1:4242 tcp://m2:4242 --credentials ~/ann"},
    {"context update", "swarmctl context update work --credentials ~/ann-renewed"},
    {"context use", "swarmctl context use work"},
    {"cp", "swarmctl cp shop_web:/usr/share/nginx/html ./html"},
    {"cp", "swarmctl cp site/. shop_web:/tmp"},
    {"events", "swarmctl events --filter service=shop_web --since 10m --until 5s"},
    {"exec", "swarmctl exec -it shop_web -- sh"},
    {"exec", "swarmctl exec -i shop_db -- psql -U postgres < dump.sql"},
    {"gateway enable", "swarmctl gateway enable --email you@example.com"},
    {"gateway ls", "swarmctl gateway ls"},
    {"gateway logs", "swarmctl gateway logs shop.example.com --failed"},
    {"gateway root", "swarmctl gateway root > local-ca.pem"},
    {"gateway trust", "swarmctl gateway trust 192.0.2.0/24 2001:db8::/32"},
    {"image load", "swarmctl image load wiki.tar"},
    {"image load", "docker save wiki:1 | swarmctl image load -"},
    {"image prune", "swarmctl image prune"},
    {"init", "swarmctl init"},
    {"init", "swarmctl init --encrypt ssh://root@m1"},
    {"join", "swarmctl join m1:4242 - < token.txt"},
    {"network check", "swarmctl network check"},
    {"node activate", "swarmctl node activate m1"},
    {"node add", "swarmctl node add --role manager ssh://root@m2 ssh://root@m3"},
    {"node drain", "swarmctl node drain m1 --wait"},
    {"node ls", "swarmctl node ls"},
    {"node remove", "swarmctl node rm m2"},
    {"node update", "swarmctl node update m1 --label-add disk=ssd"},
    {"notify add", "swarmctl notify add chat https://chat.example.com/hooks/abc"},
    {"port-forward", "swarmctl port-forward shop_db 5432"},
    {"port-forward", "swarmctl port-forward shop_web.1 9080:80"},
    {"run", "swarmctl run -it shop_web -- sh"},
    {"run", "swarmctl run shop_web -- ls /usr/share/nginx/html"},
    {"secret create", "openssl rand -hex 16 | swarmctl secret create api_key"},
    {"secret update", "openssl rand -hex 16 | swarmctl secret update api_key"},
    {"service create",
     "swarmctl service create --name web --replicas 3 --publish 8081:80 nginx:alpine"},
    {"service history", "swarmctl service history shop_db"},
    {"service ls", "swarmctl service ls"},
    {"service logs", "swarmctl service logs shop_web --tail 20"},
    {"service logs", "swarmctl service logs shop_db --since 2d --grep 'fatal|panic' -i"},
    {"service scale", "swarmctl service scale web=2 --wait"},
    {"service update",
     "swarmctl service update web --env-add MODE=fast --memory-limit 1GiB --wait"},
    {"stack deploy", "swarmctl stack deploy shop --dry-run"},
    {"stack deploy", "swarmctl stack deploy shop"},
    {"stack deploy", "swarmctl stack deploy shop --atomic --timeout 5m"},
    {"stack env set", "swarmctl stack env set --stack shop SMTP_HOST=mail.example.com"},
    {"stack history", "swarmctl stack history shop"},
    {"stack logs",
     "swarmctl stack logs shop --since \"yesterday 22:00\" --until \"yesterday 23:00\""},
    {"stack ls", "swarmctl stack ls"},
    {"stack ps", "swarmctl stack ps shop"},
    {"stack remove", "swarmctl stack rm shop"},
    {"stack rollback", "swarmctl stack rollback shop --wait"},
    {"stack watch", "swarmctl stack watch shop"},
    {"stats", "swarmctl stats --stack shop"},
    {"status", "swarmctl status"},
    {"status", "swarmctl status shop"},
    {"top", "swarmctl top"},
    {"volume copy", "swarmctl volume copy shop_data shop_copy --stop"},
    {"volume export", "swarmctl volume export shop_data shop.tar"},
    {"volume export", "swarmctl volume export shop_data - | gzip > shop.tar.gz"},
    {"volume forget", "swarmctl volume forget shop_data"},
    {"volume import", "swarmctl volume import wiki_pages shop.tar"},
    {"volume import", "zcat shop.tar.gz | swarmctl volume import shop_data - --replace --stop"},
    {"volume ls", "swarmctl volume ls"},
    {"volume move", "swarmctl volume move shop_data m2"},
    {"volume remove", "swarmctl volume rm wiki_pages"},
    {"web", "swarmctl web"}};

}  // namespace

std::string ExamplesOf(std::string_view command) {
  std::string out;
  for (const auto& [path, line] : kExamples) {
    if (path == command) out.append("  ").append(line).append("\n");
  }
  return out;
}

}  // namespace swarm::ctl
