#include "support/certificates.h"

#include "support/process.h"

namespace swarm::test {

bool MakeCertificates(const std::string& folder, const std::string& ip) {
  const std::string script = R"(set -e; cd "$0"
    openssl req -x509 -newkey rsa:2048 -nodes -keyout ca-key.pem -out ca.pem -subj /CN=authority -days 2
    printf 'subjectAltName = IP:%s\n' "$1" > names
    for who in server client stranger; do
      openssl req -newkey rsa:2048 -nodes -keyout $who-key.pem -out $who.csr -subj /CN=$who
      openssl x509 -req -in $who.csr -CA ca.pem -CAkey ca-key.pem -CAcreateserial -extfile names \
        -out $who.pem -days 2
    done
    openssl req -x509 -newkey rsa:2048 -nodes -keyout stranger-key.pem -out stranger.pem \
      -subj /CN=stranger -days 2)";
  return Execute({"bash", "-c", script, folder, ip}).code == 0;
}

}  // namespace swarm::test
