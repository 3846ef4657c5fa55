// Who a node is: made at the first start, found again at every later one, and never guessed.
#include "identity.h"

#include <gtest/gtest.h>

#include <string>

#include "consensus/opening.h"
#include "consensus/saved_wal.h"
#include "fakes/instance_context.h"
#include "log_keys.h"
#include "pki/key_file.h"
#include "pki/pem.h"
#include "pki/text_keys.h"
#include "swarm/simulation.h"
#include "swarmkit/v1/raft.pb.h"

namespace swarm::ca {
namespace {

using std::chrono_literals::operator""h;

class IdentityTest : public testing::Test {
 protected:
  // As a process that starts now would load it.
  Result<NodeIdentity> Load() {
    fakes::FakeContext context(machine_.runtime());
    consensus::SavedWal log(machine_.runtime(), Logger(), {});
    context.Provide<SavedLog>(SavedLog::kRole, log);
    return Identities(context).LoadOrCreate(request_);
  }
  Result<LogKeys> LoadKeys() {
    fakes::FakeContext context(machine_.runtime());
    return Identities(context).LoadLogKeys(request_);
  }
  FileSystem& files() { return machine_.runtime().files(); }
  std::string Read(std::string_view name) { return ReadFile(files(), Path(name)).value(); }
  void Write(std::string_view name, std::string_view text) {
    ASSERT_TRUE(WriteFileAtomically(files(), Path(name), text, 0600).ok());
  }
  static std::string Path(std::string_view name) {
    return "/state/certificates/" + std::string(name);
  }
  pki::KeyFile Key(std::string_view kek = "") {
    return pki::KeyFile::Parse(Read(kKey), kek).value();
  }
  // Encrypts the key file, as a locked cluster does.
  void Lock(const std::string& kek) {
    pki::KeyFile file = Key();
    ASSERT_TRUE(PutLogKeys(file, {std::string(32, 'd'), ""}, kek, machine_.runtime()).ok());
    Write(kKey, file.Format(kek, *machine_.runtime().NewRandom()).value());
  }

  // What a manager has written after its first start.
  void MakeLog(const NodeIdentity& made, bool with_root_key = true) {
    pb::InternalRaftRequest founding;
    pb::Cluster& cluster = *founding.add_action()->mutable_cluster();
    founding.mutable_action(0)->set_action(pb::STORE_ACTION_CREATE);
    cluster.set_id(made.cluster_id);
    cluster.mutable_spec()->mutable_annotations()->set_name("default");
    cluster.mutable_root_ca()->set_ca_cert(made.credentials->roots_pem);
    if (with_root_key) cluster.mutable_root_ca()->set_ca_key(made.root_key_pem);
    consensus::Options options;
    options.storage.directory = "/state/raft";
    options.storage.key = LoadKeys().value().current;
    options.node_id = made.node_id;
    auto member = consensus::OpenMember(machine_.runtime(), options, Logger());
    ASSERT_TRUE(member.ok()) << member.status();
    consensus::EntryWriter writer(*member);
    writer.Add(wal::EntryType::kNormal, founding.SerializeAsString());
    ASSERT_TRUE(writer.Flush(RaftId(0), true).ok());
    member->storage.log->Close();
  }

  static constexpr const char* kRoot = "swarm-root-ca.crt";
  static constexpr const char* kCertificate = "swarm-node.crt";
  static constexpr const char* kKey = "swarm-node.key";
  Simulation simulation_{11};
  Machine& machine_ = simulation_.AddMachine("m");
  IdentityRequest request_{"/state", "", "", ""};
};

TEST_F(IdentityTest, NothingOnDiskMakesANewCluster) {
  const auto made = Load();
  ASSERT_TRUE(made.ok()) << made.status();
  EXPECT_EQ(made->node_id.size(), 25U);
  EXPECT_EQ(made->cluster_id.size(), 25U);
  EXPECT_NE(made->node_id, made->cluster_id);
  EXPECT_EQ(made->role, pb::MANAGER);
  EXPECT_FALSE(made->root_key_pem.empty());
  EXPECT_EQ(made->credentials->roots_pem, Read(kRoot));
  EXPECT_EQ(made->tls_info.trust_root(), Read(kRoot));
  EXPECT_FALSE(made->tls_info.cert_issuer_subject().empty());
  EXPECT_FALSE(made->tls_info.cert_issuer_public_key().empty());
  EXPECT_NE(made->credentials->key_pem.find("BEGIN PRIVATE KEY"), std::string::npos);
}

TEST_F(IdentityTest, TheRootKeyNeverTouchesTheDisk) {
  const auto made = Load();
  ASSERT_TRUE(made.ok());
  EXPECT_EQ(files().List("/state/certificates").value(),
            (std::vector<std::string>{kCertificate, kKey, kRoot}));
  const auto again = Load();
  ASSERT_TRUE(again.ok()) << again.status();
  EXPECT_EQ(again->root_key_pem, "");
}

TEST_F(IdentityTest, ARestartFindsTheSameNode) {
  const auto made = Load();
  ASSERT_TRUE(made.ok());
  machine_.Crash();
  simulation_.RunFor(24h * 30);
  const auto again = Load();
  ASSERT_TRUE(again.ok()) << again.status();
  EXPECT_EQ(again->node_id, made->node_id);
  EXPECT_EQ(again->cluster_id, made->cluster_id);
  EXPECT_EQ(again->credentials->certificate_pem, made->credentials->certificate_pem);
  EXPECT_EQ(again->credentials->key_pem, made->credentials->key_pem);
  EXPECT_EQ(again->tls_info.SerializeAsString(), made->tls_info.SerializeAsString());
}

TEST_F(IdentityTest, ARootKeyPutThereByHandSigns) {
  const auto made = Load();
  ASSERT_TRUE(made.ok());
  Write("swarm-root-ca.key", made->root_key_pem);
  EXPECT_EQ(Load().value().root_key_pem, made->root_key_pem);
}

// Cases that upstream's tests pin: one part alone is as good as nothing.
TEST_F(IdentityTest, RootOnlyOrCertificateOnlyAreBothMadeAnew) {
  const auto first = Load();
  ASSERT_TRUE(first.ok());
  ASSERT_TRUE(files().Remove(Path(kCertificate)).ok());
  const auto second = Load();
  ASSERT_TRUE(second.ok()) << second.status();
  EXPECT_NE(second->node_id, first->node_id);
  ASSERT_TRUE(files().Remove(Path(kRoot)).ok());
  const auto third = Load();
  ASSERT_TRUE(third.ok()) << third.status();
  EXPECT_NE(third->node_id, second->node_id);
}

TEST_F(IdentityTest, WithAJoinAddressNoClusterIsMade) {
  request_.join_address = "10.0.0.1:4242";
  EXPECT_EQ(Load().status().code(), Code::kNotFound);
  EXPECT_FALSE(files().Exists("/state/certificates"));
}

TEST_F(IdentityTest, AJoinAddressDoesNotMatterToAMember) {
  const auto made = Load();
  ASSERT_TRUE(made.ok());
  request_.join_address = "10.0.0.1:4242";
  EXPECT_EQ(Load().value().node_id, made->node_id);
}

TEST_F(IdentityTest, AnotherNodesKeyIsRefused) {
  ASSERT_TRUE(Load().ok());
  Write(kKey, pki::PrivateKey::Generate().value().Pkcs8Pem());
  const auto loaded = Load();
  EXPECT_EQ(loaded.status().code(), Code::kInvalidArgument);
  EXPECT_EQ(loaded.status().message().find(
                "error while loading TLS certificate in /state/certificates/swarm-node.crt: "),
            0U)
      << loaded.status();
  EXPECT_NE(loaded.status().message().find("do not belong together"), std::string::npos);
}

TEST_F(IdentityTest, APairWhoseWriteWasInterruptedIsFinished) {
  const auto first = Load();
  ASSERT_TRUE(first.ok());
  const std::string fitting = Read(kCertificate);
  Write(".swarm-node.crt", fitting);
  // The certificate in place is of another key of the same cluster.
  const auto root =
      pki::RootCa::Load(Read(kRoot), pki::SignerFiles{Read(kRoot), first->root_key_pem, ""},
                        machine_.runtime().clock().Now());
  const auto other = root->SignNode(pki::MakeCsr(pki::PrivateKey::Generate().value()).value(),
                                    {first->node_id, "swarm-manager", first->cluster_id}, 2160h,
                                    machine_.runtime().clock().Now());
  Write(kCertificate, *other);
  const auto loaded = Load();
  ASSERT_TRUE(loaded.ok()) << loaded.status();
  EXPECT_EQ(loaded->credentials->certificate_pem, fitting);
  EXPECT_EQ(Read(kCertificate), fitting);
}

TEST_F(IdentityTest, GarbledFilesAreNamed) {
  ASSERT_TRUE(Load().ok());
  for (const char* name : {kCertificate, kKey, kRoot}) {
    const std::string good = Read(name);
    Write(name, "garbage");
    const auto loaded = Load();
    EXPECT_FALSE(loaded.ok()) << name;
    EXPECT_NE(loaded.status().message().find("/state/certificates/"), std::string::npos)
        << loaded.status();
    Write(name, good);
  }
  EXPECT_TRUE(Load().ok());
}

TEST_F(IdentityTest, AForeignRootMakesAnUnknownAuthority) {
  ASSERT_TRUE(Load().ok());
  Write(kRoot, pki::RootCa::Create(machine_.runtime().clock().Now()).value().roots_pem());
  const auto loaded = Load();
  EXPECT_NE(loaded.status().message().find("unknown authority"), std::string::npos)
      << loaded.status();
}

TEST_F(IdentityTest, AnExpiredCertificateIsRefused) {
  ASSERT_TRUE(Load().ok());
  simulation_.RunFor(24h * 91);
  const auto loaded = Load();
  EXPECT_NE(loaded.status().message().find("has expired"), std::string::npos) << loaded.status();
}

// The cluster's data is on this machine, and with it all that makes a certificate.
TEST_F(IdentityTest, AManagerRecoversItsCertificateFromItsLog) {
  const auto made = Load();
  ASSERT_TRUE(made.ok());
  ASSERT_NO_FATAL_FAILURE(MakeLog(*made));
  const std::string log_key = LoadKeys().value().current;
  simulation_.RunFor(24h * 91);
  request_.join_address = "10.0.0.1:4242";  // left in the configuration
  request_.join_token = "SWMTKN-1-x-y";
  for (const std::string lost : {"", kRoot, kCertificate}) {
    if (!lost.empty()) {
      ASSERT_TRUE(files().Remove(Path(lost)).ok());
    }
    const auto again = Load();
    ASSERT_TRUE(again.ok()) << lost << again.status();
    EXPECT_EQ(again->node_id, made->node_id) << lost;
    EXPECT_EQ(again->cluster_id, made->cluster_id) << lost;
    EXPECT_EQ(again->role, pb::MANAGER) << lost;
    EXPECT_EQ(again->credentials->roots_pem, made->credentials->roots_pem) << lost;
    EXPECT_EQ(LoadKeys().value().current, log_key) << lost;
  }
}

TEST_F(IdentityTest, WithoutTheKeyOfItsLogAManagerIsNotMadeAnew) {
  const auto made = Load();
  ASSERT_TRUE(made.ok());
  ASSERT_NO_FATAL_FAILURE(MakeLog(*made));
  const std::string key = Read(kKey);
  for (const char* address : {"", "10.0.0.1:4242"}) {
    request_.join_address = address;
    ASSERT_TRUE(files().RemoveAll("/state/certificates").ok());
    const Status refused = Load().status();
    EXPECT_EQ(refused.code(), Code::kFailedPrecondition) << refused;
    EXPECT_NE(refused.message().find("/state/certificates/swarm-node.key is missing"),
              std::string::npos)
        << refused;
    EXPECT_NE(refused.message().find("remove both /state/certificates and /state/raft"),
              std::string::npos);
    EXPECT_FALSE(files().Exists(Path(kKey)));
  }
  // Put back, it is enough.
  ASSERT_TRUE(files().CreateDirectory("/state/certificates", 0755).ok());
  Write(kKey, key);
  EXPECT_EQ(Load().value().node_id, made->node_id);
}

TEST_F(IdentityTest, WhereTheRootsKeyIsOutsideForceAloneAcceptsAnExpiredCertificate) {
  const auto made = Load();
  ASSERT_TRUE(made.ok());
  ASSERT_NO_FATAL_FAILURE(MakeLog(*made, false));
  simulation_.RunFor(24h * 91);
  EXPECT_NE(Load().status().message().find("has expired"), std::string::npos);
  request_.force_new_cluster = true;
  EXPECT_EQ(Load().value().node_id, made->node_id);
}

TEST_F(IdentityTest, ATokenWithoutAnAddressMakesNoCluster) {
  request_.join_token = "SWMTKN-1-x-y";
  const Status refused = Load().status();
  EXPECT_EQ(refused.code(), Code::kInvalidArgument);
  EXPECT_NE(refused.message().find("--join-addr"), std::string::npos) << refused;
  EXPECT_FALSE(files().Exists("/state/certificates"));
}

TEST_F(IdentityTest, ALockedNodeNeedsItsUnlockKey) {
  ASSERT_TRUE(Load().ok());
  const std::string kek(32, 'k');
  Lock(kek);
  const std::string first_line = "node is locked, and needs a valid unlock key\nhint: ";
  EXPECT_EQ(Load().status().message().find(first_line), 0U) << Load().status();
  request_.unlock_key = pki::FormatUnlockKey(std::string(32, 'x'));
  EXPECT_EQ(Load().status().code(), Code::kUnauthenticated);
  EXPECT_NE(Load().status().message().find("is not the one this manager was locked with"),
            std::string::npos);
  request_.unlock_key = "garbage";
  EXPECT_EQ(Load().status().code(), Code::kInvalidArgument);
  request_.unlock_key = pki::FormatUnlockKey(kek);
  EXPECT_TRUE(Load().ok()) << Load().status();
  EXPECT_EQ(LoadKeys().value().current.size(), 32U);
}

TEST_F(IdentityTest, LogKeysAreMadeOnceAndKept) {
  ASSERT_TRUE(Load().ok());
  const auto keys = LoadKeys();
  ASSERT_TRUE(keys.ok()) << keys.status();
  EXPECT_EQ(keys->current.size(), 32U);
  EXPECT_EQ(keys->pending, "");
  machine_.Crash();
  EXPECT_EQ(LoadKeys().value().current, keys->current);
  EXPECT_TRUE(Load().ok());
  const pki::KeyFile file = Key();
  EXPECT_EQ(file.headers.size(), 2U);
  EXPECT_EQ(file.KekVersion(), 0U);
}

TEST_F(IdentityTest, LogKeysAreReadAsWrittenElsewhere) {
  ASSERT_TRUE(Load().ok());
  pki::KeyFile file = Key();
  file.headers["raft-dek"] = "EiAwMTIzNDU2Nzg5YWJjZGVmMDEyMzQ1Njc4OWFiY2RlZg==";
  Write(kKey, file.Format("", *machine_.runtime().NewRandom()).value());
  EXPECT_EQ(LoadKeys().value().current, "0123456789abcdef0123456789abcdef");

  std::string kek;
  for (int i = 0; i < 32; ++i) kek += static_cast<char>(i);
  file.headers["raft-dek"] =
      "CAESMJdUd7rRaTFSvekQqJtAGvkyiKv6DoP43ojEQvZU4MZ+DpsKlNCTfSyeNSP2ae+"
      "s7hoYZGVmZ2hpamtsbW5vcHFyc3R1dnd4eXp7";
  Write(kKey, file.Format(kek, *machine_.runtime().NewRandom()).value());
  request_.unlock_key = pki::FormatUnlockKey(kek);
  EXPECT_EQ(LoadKeys().value().current, "0123456789abcdef0123456789abcdef");
}

TEST_F(IdentityTest, APendingLogKeyNeedsACurrentOne) {
  ASSERT_TRUE(Load().ok());
  pki::KeyFile file = Key();
  file.headers["raft-dek-pending"] = "EiAwMTIzNDU2Nzg5YWJjZGVmMDEyMzQ1Njc4OWFiY2RlZg==";
  Write(kKey, file.Format("", *machine_.runtime().NewRandom()).value());
  EXPECT_EQ(LoadKeys().status().code(), Code::kDataLoss);
  file.headers["raft-dek"] = "not base64!";
  Write(kKey, file.Format("", *machine_.runtime().NewRandom()).value());
  EXPECT_EQ(LoadKeys().status().code(), Code::kDataLoss);
}

// A plain header in an encrypted file was put there by somebody without the unlock key.
TEST_F(IdentityTest, APlainLogKeyInALockedFileIsRefused) {
  ASSERT_TRUE(Load().ok());
  const std::string kek(32, 'k');
  pki::KeyFile file = Key();
  file.headers["raft-dek"] = "EiAwMTIzNDU2Nzg5YWJjZGVmMDEyMzQ1Njc4OWFiY2RlZg==";
  Write(kKey, file.Format(kek, *machine_.runtime().NewRandom()).value());
  request_.unlock_key = pki::FormatUnlockKey(kek);
  EXPECT_EQ(LoadKeys().status().code(), Code::kDataLoss);
  EXPECT_EQ(Load().status().code(), Code::kDataLoss);
}

TEST_F(IdentityTest, TheFoundersOptionsAreCheckedBeforeAnythingIsWritten) {
  fakes::FakeContext context(machine_.runtime());
  Identities identities(context, {{"10.20.0.0/16"}, 26});
  request_.data_path_port = 80;
  EXPECT_EQ(identities.LoadOrCreate(request_).status().code(), Code::kInvalidArgument);
  request_.data_path_port = 4999;
  request_.subnet_size = 8;
  EXPECT_EQ(identities.LoadOrCreate(request_).status().code(), Code::kInvalidArgument);
  EXPECT_FALSE(files().Exists(Path(kKey)));

  request_.subnet_size = 0;
  request_.address_pools = {"10.30.0.0/16"};
  ASSERT_TRUE(identities.LoadOrCreate(request_).ok());
  const FoundingOptions options = identities.FoundedWith(request_.state_dir).value();
  EXPECT_EQ(options.pools.pools, request_.address_pools);
  EXPECT_EQ(options.pools.subnet_size, 26U);
  EXPECT_EQ(options.data_path_port, 4999U);
}

}  // namespace
}  // namespace swarm::ca
