// Tests the certificate bundles that users put into secrets, as openssl creates them.
#include "bundle.h"

#include <absl/strings/str_replace.h>
#include <gmock/gmock.h>

#include <random>

#include "support/process.h"

namespace swarm::gateway {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

class BundleTest : public testing::Test {
 protected:
  BundleTest() {
    Make("root", kEc);
    Make("middle", kEc + SignedByFlags("root"));
    Make("leaf", "-newkey rsa:2048" + SignedByFlags("middle") + kNames);
  }
  std::string Shell(const std::string& line) {
    const test::Finished run = test::Execute({"sh", "-c", "cd " + folder_.path() + "; " + line});
    EXPECT_EQ(run.code, 0) << run.err;
    return run.out;
  }
  static std::string SignedByFlags(const std::string& name) {
    return " -CA " + name + ".crt -CAkey " + name + ".key";
  }
  void Make(const std::string& name, const std::string& flags) {
    Shell("openssl req -x509 -nodes -subj /CN=" + name + " -keyout " + name + ".key -out " + name +
          ".crt " + flags);
  }
  std::string Fault(const std::string& line) { return ReadBundle(Shell(line)).status().message(); }

  const std::string kEc = "-newkey ec -pkeyopt ec_paramgen_curve:P-256";
  const std::string kNames = " -addext 'subjectAltName=DNS:Shop.test,DNS:*.shop.test'";
  test::TemporaryFolder folder_;
};

TEST_F(BundleTest, AllPemVariantsGiveTheSameBundle) {
  const std::string wanted = Shell("cat leaf.crt middle.crt leaf.key");
  Shell("openssl pkey -in leaf.key -traditional -out old.key");
  const std::string mixed = Shell("cat root.crt old.key middle.crt leaf.crt");
  for (const std::string& text :
       {wanted, mixed, absl::StrReplaceAll(mixed, {{"\n", "\r\n"}}), "\xEF\xBB\xBF" + wanted,
        absl::StrReplaceAll(mixed, {{"-\n-", "--"}}),
        absl::StrReplaceAll(mixed, {{"-\n-", "-\n\nsubject=CN = x\n-"}})}) {
    const auto bundle = ReadBundle(text);
    ASSERT_TRUE(bundle.ok()) << bundle.status().message() << "\n" << text;
    EXPECT_EQ(bundle->pem, wanted);
    EXPECT_THAT(bundle->names, ElementsAre("shop.test", "*.shop.test"));
  }
}

TEST_F(BundleTest, EachFaultIsExplained) {
  EXPECT_THAT(Fault("cat leaf.crt"), HasSubstr("no private key"));
  EXPECT_THAT(Fault("cat leaf.key"), HasSubstr("no certificate"));
  EXPECT_THAT(Fault("cat leaf.crt root.key"), HasSubstr("belongs to none"));
  EXPECT_THAT(Fault("cat root.crt root.key"), HasSubstr("no domain"));
  for (const std::string form : {"", "-traditional"}) {
    EXPECT_THAT(Fault("cat leaf.crt; openssl pkey -in leaf.key -aes128 -passout pass:abcd " + form),
                HasSubstr("encrypted"));
  }
  Make("short", "-newkey rsa:1024" + kNames);
  EXPECT_THAT(Fault("cat short.*"), HasSubstr("2048 bits"));
  Make("sha1", kEc + " -sha1" + SignedByFlags("middle") + kNames);
  EXPECT_THAT(Fault("cat sha1.*"), HasSubstr("too weak"));
  Make("large", kEc + kNames + " -addext nsComment=" + std::string(12'000, 'x'));
  EXPECT_THAT(Fault("cat large.*"), HasSubstr("15,000 bytes"));
  EXPECT_THAT(Fault("cat leaf.key; for i in $(seq 11); do cat leaf.crt; done"),
              HasSubstr("more than 10"));
}

TEST_F(BundleTest, ALocalCertificatePassesAStrictCheck) {
  const WallTime now = std::chrono::system_clock::now();
  const pki::RootCa root = *pki::RootCa::Create(now, "local");
  const std::string host = std::string(63, 'a') + ".localhost";
  test::WriteText(folder_ / "local.crt", root.roots_pem());
  test::WriteText(folder_ / "host.pem", SignLocally(root, host, now)->pem);
  Shell(
      "openssl verify -x509_strict -auth_level 2 -purpose sslserver -CAfile local.crt "
      "-verify_hostname " +
      host + " host.pem");
}

TEST_F(BundleTest, MangledTextIsRefusedOrStaysPlainPem) {
  std::mt19937 random(1);
  const auto mangled = [&random](std::string text) {
    const std::size_t at = random() % text.size();
    return text.replace(at, random() % 3, random() % 3, static_cast<char>(random()));
  };
  const std::string good = Shell("cat leaf.crt middle.crt leaf.key");
  for (int i = 0; i < 500; ++i) {
    const auto bundle = ReadBundle(mangled(good));
    if (!bundle.ok()) continue;
    EXPECT_EQ(bundle->pem.find("\n\n"), std::string::npos);
    EXPECT_EQ(ReadBundle(bundle->pem)->pem, bundle->pem);
  }
}

}  // namespace
}  // namespace swarm::gateway
