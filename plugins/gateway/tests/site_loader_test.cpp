// Tests SiteLoader with the real HAProxy, in the suite's own network namespace.
#include "site_loader.h"

#include <gmock/gmock.h>
#include <unistd.h>

#include "haproxy.h"
#include "support/process.h"

namespace swarm::gateway {
namespace {

using testing::HasSubstr;
using testing::IsEmpty;

constexpr char kProgram[] = "/usr/sbin/haproxy";

// Returns a site whose certificate has the common name `name`.
api::Site SiteOf(const std::string& host, const std::string& name) {
  api::Site site;
  site.set_host(host);
  site.add_routes();
  site.set_certificate_and_key(
      test::Execute({"openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt",
                     "ec_paramgen_curve:P-256", "-nodes", "-subj", "/CN=" + name, "-keyout", "-"})
          .out);
  return site;
}

WantedSites Wanted(const std::vector<api::Site>& sites, const std::string& thumbprint = "") {
  WantedSites out{{}, thumbprint};
  for (const api::Site& site : sites) out.by_host[site.host()] = site;
  return out;
}

test::Finished Curl(const std::string& url) {
  return test::Execute({"curl", "-skv", "--noproxy", "*", "--connect-to", "::127.0.0.1:", url});
}

class SiteLoaderTest : public testing::Test {
 protected:
  void SetUp() override {
    if (geteuid() != 0) GTEST_SKIP() << "the ports 80 and 443 need root";
    ASSERT_EQ(haproxy_.Start().message(), "");
  }
  void TearDown() override { haproxy_.Kill(); }

  // Loads the sites like a new swarmd that is killed after `commands` commands. Returns whether it
  // finished.
  bool Load(const WantedSites& wanted, int commands = 1000) {
    SiteLoader loader([&](const std::string& command) -> Result<std::string> {
      if (commands-- <= 0) return Status(Code::kUnavailable, "killed");
      return haproxy_.Ask(command);
    });
    if (!loader.Read().ok()) return false;
    const Result<bool> done = loader.Step(wanted);
    refusals_ = loader.refusals();
    return done.ok() && *done;
  }

  const test::TemporaryFolder folder_;
  Haproxy haproxy_{{folder_ / std::string(120, 'x'), kProgram, "haproxy", {}}};
  std::map<std::string, std::string> refusals_;
};

TEST_F(SiteLoaderTest, NextSwarmdCompletesALoadInterruptedAtAnyCommand) {
  const WantedSites before = Wanted({SiteOf("a.test", "first"), SiteOf("b.test", "removed")});
  const WantedSites after = Wanted({SiteOf("a.test", "renewed"), SiteOf("c.test", "new")}, "print");
  bool finished = false;
  for (int commands = 0; !finished; ++commands) {
    SCOPED_TRACE(commands);
    ASSERT_TRUE(Load(before));
    ASSERT_THAT(refusals_, IsEmpty());
    finished = Load(after, commands);
    EXPECT_EQ(Curl("https://a.test").out, "503 Service Unavailable\n");
    ASSERT_TRUE(Load(after));
    ASSERT_THAT(refusals_, IsEmpty());
    EXPECT_THAT(Curl("https://a.test").err, HasSubstr("subject: CN=renewed"));
    EXPECT_THAT(Curl("https://c.test").err, HasSubstr("subject: CN=new"));
    EXPECT_THAT(*haproxy_.Ask("show ssl cert"), testing::Not(HasSubstr("b.test")));
    // Also revert after the interruption, as when the leader has changed the sites back meanwhile.
    ASSERT_TRUE(Load(before));
    Load(after, commands);
    ASSERT_TRUE(Load(before));
    EXPECT_THAT(Curl("https://a.test").err, HasSubstr("subject: CN=first"));
    EXPECT_THAT(Curl("https://b.test").err, HasSubstr("subject: CN=removed"));
  }
}

TEST_F(SiteLoaderTest, NextSwarmdOnlyReadsIfNothingHasChanged) {
  const WantedSites wanted = Wanted({SiteOf("a.test", "a")});
  ASSERT_TRUE(Load(wanted));
  EXPECT_TRUE(Load(wanted, 2));
}

TEST_F(SiteLoaderTest, ARefusedCertificateKeepsThePreviousAndBlocksNoOtherHost) {
  ASSERT_TRUE(Load(Wanted({SiteOf("a.test", "first")})));
  api::Site keyless = SiteOf("a.test", "keyless");
  std::string& pem = *keyless.mutable_certificate_and_key();
  pem.erase(0, pem.find("-----BEGIN CERTIFICATE"));
  ASSERT_TRUE(Load(Wanted({keyless, SiteOf("b.test", "other")})));
  EXPECT_THAT(refusals_, testing::ElementsAre(testing::Key("a.test")));
  EXPECT_THAT(Curl("https://a.test").err, HasSubstr("subject: CN=first"));
  EXPECT_THAT(Curl("https://b.test").err, HasSubstr("subject: CN=other"));
}

TEST_F(SiteLoaderTest, ChallengesAreAnsweredOnlyWithAnAccount) {
  const api::Site site = SiteOf("a.test", "a");
  const std::string url = "http://a.test/.well-known/acme-challenge/";
  ASSERT_TRUE(Load(Wanted({site}, "print")));
  EXPECT_EQ(Curl(url + "to-ken_1").out, "to-ken_1.print");
  EXPECT_EQ(Curl(url + "<b>").out, "");
  ASSERT_TRUE(Load(Wanted({site})));
  EXPECT_EQ(Curl(url + "token").out, "");
}

TEST_F(SiteLoaderTest, StartSaysWhatIsMissing) {
  const auto error = [this](const std::string& program, const std::string& user) {
    return Haproxy({folder_ / "other", program, user, {}}).Start().message();
  };
  EXPECT_THAT(error(kProgram, "haproxy"), HasSubstr("port 80 is in use by another program"));
  haproxy_.Drain();
  EXPECT_THAT(error("/absent/haproxy", "haproxy"), HasSubstr("apt-get install haproxy"));
  EXPECT_THAT(error(kProgram, "root"), HasSubstr("cannot run as the user root"));
  EXPECT_THAT(error("/bin/false", "haproxy"), HasSubstr("/bin/false does not start"));
}

TEST(SiteTest, RejectsCommandInjectionInHostPathAndPem) {
  const api::Site good = SiteOf("a.test", "a");
  EXPECT_TRUE(IsWellFormed(good));
  for (const std::string text : {";show info", " x", "\n\nshow info\n", "\n\r\nshow info\n"}) {
    api::Site site = good;
    site.set_host("a.test" + text);
    EXPECT_FALSE(IsWellFormed(site)) << text;
    site = good;
    site.mutable_routes(0)->set_path("/a" + text);
    EXPECT_FALSE(IsWellFormed(site)) << text;
    site = good;
    site.mutable_certificate_and_key()->append(text);
    EXPECT_FALSE(IsWellFormed(site)) << text;
  }
}

}  // namespace
}  // namespace swarm::gateway
