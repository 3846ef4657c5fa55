// Tests the stored owners of volumes and images, and that one deployer's calls change nothing for
// another team (the holder of another grant).
#include <gmock/gmock.h>

#include <iostream>
#include <random>

#include "base/strings.h"
#include "guard_fixture.h"
#include "model/stack.h"
#include "owner_claims.h"
#include "owner_upkeep.h"
#include "swarmd/v1/images.pb.h"
#include "template/expand.h"

namespace swarm::access {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

const std::string kControl = "/docker.swarmkit.v1.Control/";

std::string ServiceText(const std::string& name, const std::string& stack,
                        const std::string& volume, const std::string& image = "nginx",
                        const std::string& task = "", const std::string& container = "") {
  return "spec { annotations " + Annotated(name, stack) + " task { " + task +
         " container { image: '" + image + "' mounts { type: VOLUME target: '/d' source: '" +
         volume + "' } " + container + " } } }";
}

// Adds a fake leader, which carries out the calls that the guard (the filter that authorizes
// grants) lets through.
class OwnersTest : public GuardTest {
 protected:
  OwnersTest() {
    filter_.reset();
    filter_ = router_.AddFilter(claims_);
    Put(Parsed<pb::Extension>("id: 'owners' annotations { name: 'swarm-owner' }"));
    Put(Parsed<pb::Extension>("id: 'images' annotations { name: 'image' }"));
    Put(Parsed<pb::Network>("id: 'proxy-id' spec { annotations { name: 'proxy' } }"));
    leader_ = [this](const std::string& method, const Payload& request, UnaryReply& reply) {
      return ServeRecords(method, request, reply);
    };
  }
  ~OwnersTest() override { leader_ = nullptr; }

  // Returns "allowed" or the error.
  std::string Send(const std::string& grant, const std::string& name, const Message& request) {
    const rpc::Method& method = MethodCalled(name);
    const auto channel = As(grant);
    const Outcome outcome =
        Call(*channel, method.name, Payload::FromBytes(request.SerializeAsString()));
    streams_.clear();
    if (!outcome.reached) return outcome.status.message();
    const auto passed = NewMessage(Described(method).input_type());
    EXPECT_TRUE(passed->ParseFromString(request_));
    if (!only_checks_) CarryOut(name, *passed);
    return "allowed";
  }
  std::string Send(const std::string& grant, const std::string& name, const std::string& text) {
    const auto request = NewMessage(Described(MethodCalled(name)).input_type());
    EXPECT_TRUE(google::protobuf::TextFormat::ParseFromString(text, request.get())) << text;
    return Send(grant, name, *request);
  }

  static const rpc::Method& MethodCalled(const std::string& name) {
    return *std::ranges::find_if(rpc::MethodTable::Get().methods(), [&name](const auto& method) {
      return method.short_name == name && RuleFor(method.name).value_or(Rule()).min_role;
    });
  }

  template <class Object>
  std::vector<std::shared_ptr<const Object>> All(const By& by = By::All()) const {
    return store_.Read()->Find<Object>(by).value();
  }

  // Returns the owner records as texts such as "volume shop_data: shop".
  std::vector<std::string> Records() const {
    std::vector<std::string> out;
    for (const auto& record : All<pb::Resource>(By::OfKind(kOwnerKind))) {
      const Owner owner = OwnerIn(*record).value_or(Owner());
      out.push_back(owner.kind + " " + owner.name + ": " + owner.stack);
    }
    std::ranges::sort(out);
    return out;
  }

  pb::Resource RecordOf(const pb::CreateResourceRequest& request) {
    pb::Resource record;
    record.set_id(NewId());
    record.set_kind(request.kind());
    *record.mutable_annotations() = request.annotations();
    return record;
  }

  void PutImage(const std::string& name) {
    const auto image = Parsed<api::Image>("name: 'docker.io/library/" + name + ":latest'");
    Replace("image", name, &image);
  }

  void RemoveServices() {
    for (const auto& service : All<pb::Service>()) Erase<pb::Service>(service->id());
  }

  void Upkeep(Duration time) {
    const auto upkeep =
        std::make_shared<OwnerUpkeep>(machine_.runtime().clock(), loop_, table_, own_);
    upkeep->Start();
    sim_.RunFor(time);
    upkeep->Stop();
  }

  // Every use of a volume or an image changes its stored size, so that the test can detect the use.
  void Touch(const std::string& volume, const std::string& stack) {
    api::LocalVolume copy;
    copy.mutable_volume()->set_name(volume);
    copy.set_stack(stack);
    if (const auto old = volumes::StoredCopies(*store_.Read(), volume); !old.empty()) copy = old[0];
    copy.mutable_volume()->mutable_size()->set_entries(++ids_);
    Replace(volumes::kCopyKind, volume, &copy);
  }

  // A null `payload` removes the record.
  void Replace(const std::string& kind, const std::string& name, const Message* payload) {
    const std::string id = OwnerRecordName("data-" + kind, name);
    Erase<pb::Resource>(id);
    if (payload == nullptr) return;
    pb::Resource resource;
    resource.set_id(id);
    resource.set_kind(kind);
    resource.mutable_annotations()->set_name(id);
    auto* index = resource.mutable_annotations()->add_indices();
    index->set_key(volumes::kCopyNameIndex);
    index->set_val(name);
    resource.mutable_payload()->PackFrom(*payload);
    Try([&](Transaction& tx) { return tx.Create(std::make_shared<pb::Resource>(resource)); });
  }

  template <class Object>
  void Erase(const std::string& id) {
    Try([&](Transaction& tx) { return tx.Remove<Object>(id); });
  }

  static std::string Text(const Message& message, const std::string& name) {
    const FieldDescriptor* field = message.GetDescriptor()->FindFieldByName(name);
    return field == nullptr ? "" : message.GetReflection()->GetString(message, field);
  }

  const std::shared_ptr<OwnerClaims> claims_ =
      std::make_shared<OwnerClaims>(guard_, loop_, table_, own_);
  bool only_checks_ = false;  // nothing is written
  std::vector<pb::Resource>
      unreplicated_records_;  // records that the leader has and this manager lacks

 private:
  std::string NewId() { return "id" + std::to_string(1'000'000 + ++ids_); }

  // The write may be refused, as for a name that is in use.
  void Try(TransactionFn write) {
    store_.writer()->Update(std::move(write), [](const Result<Index>&) {});
    sim_.Settle();
    known_.clear();
    for (const Table table : {Table::kService, Table::kNetwork, Table::kSecret, Table::kConfig}) {
      (void)store_.Read()->FindMessages(table, By::All(), [this](const MessagePtr& object) {
        known_.push_back(object);
        return true;
      });
    }
    for (const auto& service : All<pb::Service>()) {
      auto task = std::make_shared<pb::Task>();
      task->set_id("task" + service->id());
      task->set_service_id(service->id());
      *task->mutable_service_annotations() = service->spec().annotations();
      *task->mutable_spec() = service->spec().task();
      known_.push_back(task);
    }
    for (const auto& resource : All<pb::Resource>()) {
      auto copy = std::make_shared<api::LocalVolume>();
      auto image = std::make_shared<api::Image>();
      if (resource->payload().UnpackTo(copy.get())) known_.push_back(copy);
      if (resource->payload().UnpackTo(image.get())) known_.push_back(image);
    }
  }

  bool ServeRecords(const std::string& method, const Payload& request, UnaryReply& reply) {
    const auto write = [&](TransactionFn change) {
      store_.writer()->Update(std::move(change),
                              [reply = std::move(reply)](const Result<Index>& done) mutable {
                                reply(done.ok() ? Result<Payload>(Payload()) : done.status());
                              });
    };
    const auto named = [this](const std::string& name) {
      pb::ListResourcesResponse found;
      for (const auto& one : All<pb::Resource>(By::Name(name))) *found.add_resources() = *one;
      for (const pb::Resource& one : unreplicated_records_) {
        if (one.annotations().name() == name) *found.add_resources() = one;
      }
      return found;
    };
    if (method == kControl + "ListResources") {
      reply(Payload::Of(named(request.As<pb::ListResourcesRequest>().value()->filters().names(0))));
    } else if (method == kControl + "RemoveResource") {
      write([id = request.As<pb::RemoveResourceRequest>().value()->resource_id()](Transaction& tx) {
        return tx.Remove<pb::Resource>(id);
      });
    } else if (method == kControl + "CreateResource") {
      const pb::Resource record = RecordOf(*request.As<pb::CreateResourceRequest>().value());
      if (!named(record.annotations().name()).resources().empty()) {
        reply(Status(Code::kAlreadyExists, "exists"));
      } else if (only_checks_) {
        reply(Payload());
      } else {
        write([record](Transaction& tx) {
          return tx.Create(std::make_shared<pb::Resource>(record));
        });
      }
    } else {
      return false;
    }
    return true;
  }

  template <class Object>
  void Change(const std::string& method, const std::string& kind, const Message& request) {
    if (!base::ToLower(method).ends_with(kind)) return;
    const std::string id = Text(request, kind + "_id");
    if (method.starts_with("Remove")) return Erase<Object>(id);
    // A stop or a start changes no definition.
    if (request.GetDescriptor()->FindFieldByName("spec") == nullptr) return;
    const auto old = store_.Read()->Get<Object>(id);
    const auto object = old ? std::make_shared<Object>(*old) : std::make_shared<Object>();
    if (!old) object->set_id(NewId());
    object->mutable_spec()->CopyFrom(request.GetReflection()->GetMessage(
        request, request.GetDescriptor()->FindFieldByName("spec")));
    Try([&](Transaction& tx) { return old ? tx.Update(object) : tx.Create(object); });
    if constexpr (std::is_same_v<Object, pb::Service>) Mount(object->spec());
  }

  // Mounts the spec's volumes as a node does for the first slot.
  void Mount(const pb::ServiceSpec& spec) {
    templates::Context context;
    context.service.name = spec.annotations().name();
    context.task.slot = "1";
    for (const pb::Mount& mount : spec.task().container().mounts()) {
      const auto& labels = mount.volume_options().labels();
      Touch(templates::Expand(mount.source(), context).value(),
            labels.contains(kStackLabel) ? labels.at(kStackLabel) : model::StackOf(spec));
    }
  }

  void CarryOut(const std::string& method, const Message& request) {
    Change<pb::Service>(method, "service", request);
    Change<pb::Network>(method, "network", request);
    Change<pb::Secret>(method, "secret", request);
    Change<pb::Config>(method, "config", request);
    if (method == "RemoveLocalVolume") {
      Replace(volumes::kCopyKind, Text(request, "name"), nullptr);
    } else if (method.ends_with("LocalVolume")) {
      Touch(Text(request, "name"), "");
    } else if (method == "LoadImages") {
      api::Image image;
      image.set_name(Text(request, "name"));
      image.set_size(++ids_);
      Replace("image", image.name(), &image);
    } else if (method == "RemoveImage") {
      Replace("image", Text(request, "image"), nullptr);
    } else if (const std::string task = Text(request, "task_id"); !task.empty()) {
      const auto service = store_.Read()->Get<pb::Service>(task.substr(4));
      if (service) Mount(service->spec());
    }
  }

  std::uint64_t ids_ = 0;
};

TEST(VolumeNames, ATemplatedSourceBecomesAPatternOfItsPossibleNames) {
  for (const auto& [source, name] : std::vector<std::pair<std::string, std::string>>{
           {"shop_data", "shop_data"},
           {"{{.Service.Name}}_data", "shop_db_data"},
           {"{{ .Service.Name }}-{{.Task.Slot}}.x", "shop_db-#"},
           {"{{.Task.Name}}", "shop_db#"},
           {"shop_{{.Task.Slot}}_data", "shop_*"},
           {"shop_{{.Task.Slot}}{{.Service.Name}}", "shop_*"},
           {"shop_a \t{{- `b`}}", "shop_a*"},
           {"shop_{{", "shop_*"}}) {
    EXPECT_EQ(VolumeNameOf(source, "shop_db"), name) << source;
  }
  EXPECT_TRUE(MayBeSameVolume("shop_#", "shop_data"));
  EXPECT_FALSE(MayBeSameVolume("shop_#", "shop_eu_data"));
  EXPECT_TRUE(MayBeSameVolume("shop_eu_db-#", "shop_*"));
}

TEST_F(OwnersTest, AnOwnerOutlivesItsStackAndLaterGrantsAndOtherUsers) {
  Grant("ci", api::Grant::DEPLOYER, {"shop"});
  const std::string db = ServiceText("shop_db", "shop", "shop_eu_data");
  ASSERT_EQ(Send("ci", "CreateService", db), "allowed");
  EXPECT_THAT(Records(), ElementsAre("volume shop_eu_data: shop"));
  RemoveServices();
  Replace(volumes::kCopyKind, "shop_eu_data", nullptr);
  Grant("eu", api::Grant::DEPLOYER, {"shop_eu*"});
  Put(Parsed<pb::Service>("id: 'dump' " + ServiceText("dump", "", "shop_eu_data")));
  EXPECT_THAT(Send("eu", "ExportLocalVolume", "name: 'shop_eu_data'"), HasSubstr("none of"));
  EXPECT_EQ(Send("ci", "CreateService", db), "allowed");
  EXPECT_THAT(Send("ci", "CreateLocalVolume", "name: 'shop_eu_new'"), HasSubstr("none of"));
}

TEST_F(OwnersTest, AGrantWithAWiderPatternReservesNoNames) {
  Grant("ci", api::Grant::DEPLOYER, {"shop"});
  Grant("all", api::Grant::DEPLOYER, {"*", "shop*"});
  Grant("previews", api::Grant::DEPLOYER, {"shop-*"});
  EXPECT_EQ(Send("ci", "CreateService", ServiceText("shop_my_db", "shop", "shop_my_data")),
            "allowed");
  EXPECT_EQ(Send("all", "CreateLocalVolume", "name: 'shop_old_data'"), "allowed");
  EXPECT_THAT(Send("previews", "LoadImages", "name: 'shop-web'"), HasSubstr("not belong"));
  EXPECT_EQ(Send("ci", "LoadImages", "name: 'shop-web'"), "allowed");
  EXPECT_THAT(Records(), ElementsAre("image shop-web: shop", "volume shop_my_data: shop",
                                     "volume shop_old_data: shop"));
}

TEST_F(OwnersTest, OfTwoClaimsThroughTwoManagersOnlyTheFirstHolds) {
  Grant("ci", api::Grant::DEPLOYER, {"shop"});
  unreplicated_records_ = {RecordOf(NewOwnerRecord({kOwnedVolume, "shop_eu_data", "shop_eu"})),
                           RecordOf(NewOwnerRecord({kOwnedImage, "shop-eu", "shop-eu"})),
                           RecordOf(NewOwnerRecord({kOwnedVolume, "shop_data", "shop"}))};
  const auto taken = HasSubstr("has just been taken by another stack");
  EXPECT_THAT(Send("ci", "CreateService", ServiceText("shop_db", "shop", "shop_eu_data")), taken);
  EXPECT_THAT(Send("ci", "ImportLocalVolume", "name: 'shop_eu_data'"), taken);
  EXPECT_THAT(Send("ci", "LoadImages", "name: 'shop-eu:1'"), taken);
  EXPECT_EQ(Send("ci", "CreateService", ServiceText("shop_db", "shop", "shop_data")), "allowed");
}

TEST_F(OwnersTest, ADeployerOwnsALimitedNumberOfNames) {
  Grant("ci", api::Grant::DEPLOYER, {"shop"});
  Grant("blog", api::Grant::DEPLOYER, {"blog"});
  for (std::size_t i = 1; i < kMaxOwnedNames;) {
    Write([&](Transaction& tx) {
      for (const std::size_t end = std::min(i + 100, kMaxOwnedNames); i < end; ++i) {
        SWARM_RETURN_IF_ERROR(tx.Create(std::make_shared<pb::Resource>(
            RecordOf(NewOwnerRecord({kOwnedVolume, "shop_" + std::to_string(i), "shop"})))));
      }
      return Status::Ok();
    });
  }
  EXPECT_EQ(Send("ci", "CreateLocalVolume", "name: 'shop_last'"), "allowed");
  EXPECT_THAT(Send("ci", "LoadImages", "name: 'shop:1'"), HasSubstr("own 2000 names"));
  EXPECT_EQ(Send("ci", "ImportLocalVolume", "name: 'shop_7'"), "allowed");
  EXPECT_EQ(Send("blog", "LoadImages", "name: 'blog:1'"), "allowed");
}

TEST_F(OwnersTest, UpkeepRecordsOwnersAndRemovesThemOnceTheDataIsGone) {
  Put(Parsed<pb::Service>("id: 'a' " + ServiceText("dump", "", "shop_data", "app")));
  Put(Parsed<pb::Service>("id: 'b' " + ServiceText("shop_db", "shop", "shop_data", "shop-db")));
  Put(Parsed<pb::Service>("id: 'c' " + ServiceText("tool", "", "shop_tool")));
  Put(Parsed<pb::Service>("id: 'd' " + ServiceText("shop_q", "shop", "shop_q-{{.Task.Slot}}")));
  Touch("shop_q-1", "shop");
  Touch("shop_us_data", "shop_us");
  PutImage("app");
  PutImage("shop-db");
  Upkeep(std::chrono::minutes(1));
  EXPECT_THAT(Records(), IsEmpty());
  Grant("ci", api::Grant::DEPLOYER, {"shop"});
  Upkeep(std::chrono::minutes(1));
  const auto all =
      ElementsAre("image app: ", "image shop-db: shop", "volume shop_data: shop",
                  "volume shop_q-#: shop", "volume shop_tool: ", "volume shop_us_data: shop_us");
  EXPECT_THAT(Records(), all);

  RemoveServices();
  Replace("image", "app", nullptr);
  Upkeep(std::chrono::minutes(1));
  EXPECT_THAT(Records(), all);
  Put(Parsed<pb::Node>("id: 'engine' description { hostname: 'engine' }"));
  Upkeep(std::chrono::hours(2));
  EXPECT_THAT(Records(), all);
  Erase<pb::Node>("engine");
  Upkeep(std::chrono::minutes(1));
  EXPECT_THAT(Records(), ElementsAre("image shop-db: shop", "volume shop_q-1: shop",
                                     "volume shop_us_data: shop_us"));
}

TEST_F(OwnersTest, ADeployerCannotLoadAnImageNameThatOthersPull) {
  Grant("ci", api::Grant::DEPLOYER, {"shop", "grafana", "team-*", "quay.io"});
  Grant("any", api::Grant::DEPLOYER, {"e*"});
  Grant("blog", api::Grant::DEPLOYER, {"blog"});
  const auto load = [this](const std::string& grant, const std::string& name) {
    return Send(grant, "LoadImages", "name: '" + name + "'");
  };
  const auto run = [this](const std::string& image) {
    return Send("blog", "CreateService", ServiceText("blog_web", "blog", "blog_data", image));
  };
  ASSERT_EQ(run("shop/pulled"), "allowed");
  for (const char* name : {"grafana/grafana", "grafana", "quay.io/x", "shop/pulled:2"}) {
    EXPECT_THAT(load("ci", name), HasSubstr("not belong")) << name;
  }
  for (const char* name : {"erlang", "emqx/emqx", "eclipse-temurin"}) {
    EXPECT_THAT(load("any", name), HasSubstr("not belong")) << name;
  }
  for (const char* name : {"shop:1", "shop/api", "team-a/api", "grafana-custom"}) {
    EXPECT_EQ(load("ci", name), "allowed") << name;
  }
  for (const char* name : {"shop:2", "shop/api", "shop-not-yet"}) {
    EXPECT_THAT(run(name), HasSubstr("belongs to another stack")) << name;
  }
  EXPECT_EQ(run("shop:1@sha256:" + std::string(64, 'a')), "allowed");
  EXPECT_EQ(load("ci", "shop:1"), "allowed");
  ASSERT_EQ(Send("ci", "RemoveImage", "image: 'shop'"), "allowed");
  EXPECT_THAT(request_, HasSubstr("shop:latest"));
}

TEST_F(OwnersTest, AnOverlongNameGetsNoRecord) {
  Grant("ci", api::Grant::DEPLOYER, {"shop"});
  ASSERT_EQ(Send("ci", "CreateService", ServiceText("shop_a", "shop", "shop_{{.Task.Slot}}")),
            "allowed");
  const std::string name = "shop_" + std::string(251, 'x');
  EXPECT_THAT(Send("ci", "CreateService", ServiceText("shop_b", "shop", name)),
              HasSubstr("not belong"));
  Put(Parsed<pb::Service>("id: 'c' " + ServiceText("tool", "", name)));
  Upkeep(std::chrono::minutes(1));
  EXPECT_THAT(Records(), ElementsAre("volume shop_#: shop"));
  EXPECT_EQ(Send("ci", "CreateLocalVolume", "name: '" + name.substr(0, 255) + "'"), "allowed");
}

TEST_F(OwnersTest, APatternExcludesLaterStacksAndIsRemovedWithItsService) {
  Grant("ci", api::Grant::DEPLOYER, {"shop"});
  const std::string source = "shop_{{`my_data`}}";
  ASSERT_EQ(Send("ci", "CreateService", ServiceText("shop_a", "shop", source)), "allowed");
  Touch("shop_plain", "");
  Touch("shop_who_knows", "");
  Grant("eu", api::Grant::DEPLOYER, {"shop_eu"});
  EXPECT_THAT(Send("ci", "CreateLocalVolume", "name: 'shop_eu_data'"), HasSubstr("none of"));
  EXPECT_THAT(Send("ci", "CreateService", ServiceText("shop_b", "shop", source)),
              HasSubstr("not belong"));
  // The first team's service could mount this volume.
  EXPECT_THAT(Send("eu", "CreateLocalVolume", "name: 'shop_eu_data'"), HasSubstr("none of"));
  RemoveServices();
  Put(Parsed<pb::Service>("id: 'updated' " + ServiceText("shop_a", "shop", "shop_plain") +
                          " previous_" + ServiceText("shop_a", "shop", source)));
  Upkeep(std::chrono::hours(2));
  EXPECT_THAT(Records(), ElementsAre("volume shop_*: shop"));
  RemoveServices();
  Upkeep(std::chrono::minutes(1));
  EXPECT_THAT(Records(), ElementsAre("volume shop_my_data: shop", "volume shop_plain: shop",
                                     "volume shop_who_knows: "));
  Grant("eu2", api::Grant::DEPLOYER, {"shop_eu"});  // the grant "eu" has expired
  EXPECT_EQ(Send("eu2", "CreateLocalVolume", "name: 'shop_eu_data'"), "allowed");
}

TEST_F(OwnersTest, NamesSharedByAGrantsStacksAreOwnedOnlyByThatGrant) {
  Grant("ci", api::Grant::DEPLOYER, {"shop*"});
  Put(Parsed<pb::Service>("id: 'a' " + ServiceText("shop_a", "shop", "shop_data", "shop-web")));
  Put(Parsed<pb::Service>("id: 'b' " + ServiceText("shop2_a", "shop2", "shop_cache", "shop-web")));
  Put(Parsed<pb::Service>("id: 'c' " + ServiceText("blog_a", "blog", "shop_lent", "shop-lent")));
  PutImage("shop-web");
  PutImage("shop-lent");
  Grant("narrow", api::Grant::DEPLOYER, {"shop"});
  EXPECT_THAT(Send("narrow", "LoadImages", "name: 'shop-web:2'"), HasSubstr("not belong"));
  EXPECT_THAT(Send("narrow", "ExportLocalVolume", "name: 'shop_cache'"), HasSubstr("none of"));
  EXPECT_THAT(Send("narrow", "InspectCopiedVolume", "name: 'shop_cache'"), HasSubstr("none of"));
  EXPECT_EQ(ImageOwners(*store_.Read()).owners.at("shop-web").stack, "shop2");
  Revoke("narrow");
  Upkeep(std::chrono::minutes(1));
  EXPECT_THAT(Records(),
              ElementsAre("image shop-lent: ", "image shop-web: shop", "volume shop_cache: shop",
                          "volume shop_data: shop", "volume shop_lent: "));
  EXPECT_EQ(Send("ci", "LoadImages", "name: 'shop-web'"), "allowed");
  EXPECT_EQ(Send("ci", "ExportLocalVolume", "name: 'shop_cache'"), "allowed");
  EXPECT_EQ(Send("ci", "InspectCopiedVolume", "name: 'shop_cache'"), "allowed");
}

TEST_F(OwnersTest, AnAdministratorsRecordDoesNotExpire) {
  Grant("ci", api::Grant::DEPLOYER, {"shop"});
  ASSERT_EQ(Send("ci", "CreateLocalVolume", "name: 'shop_gone'"), "allowed");
  Replace(volumes::kCopyKind, "shop_gone", nullptr);
  Put(RecordOf(NewOwnerRecord({kOwnedImage, "shop/base", ""})));
  Put(RecordOf(NewOwnerRecord({kOwnedVolume, "pgdata", "shop"})));
  Upkeep(std::chrono::hours(2));
  EXPECT_THAT(Records(), ElementsAre("image shop/base: ", "volume pgdata: shop"));
}

TEST_F(OwnersTest, NoDeployerRunsAnImageThatIsReservedForAnother) {
  Grant("ci", api::Grant::DEPLOYER, {"team-*", "shop*"});
  Grant("all", api::Grant::DEPLOYER, {"*"});
  Grant("blog", api::Grant::DEPLOYER, {"blog"});
  PutImage("shop-web");
  const auto run = [this](const std::string& image) {
    return Send("blog", "CreateService", ServiceText("blog_web", "blog", "blog_data", image));
  };
  for (const char* name : {"team-a-web", "shop2-web", "shop-web"}) {
    EXPECT_THAT(run(name), HasSubstr("belongs to another stack")) << name;
  }
  EXPECT_EQ(run("some-tool"), "allowed");
}

struct Teams {
  std::string pattern;  // of the team that makes random calls
  std::string stack;
  std::string other_pattern;
  std::string other_stack;
  bool removed;  // the other team's services are removed during the calls
  unsigned seed;
};

class TwoTeamsTest : public OwnersTest, public testing::WithParamInterface<Teams> {
 protected:
  const std::string& Pick(const std::vector<std::string>& choices) {
    return choices[random_() % choices.size()];
  }
  // Returns whether the next part of a request should be one that may be refused. That is rare,
  // because a request with many such parts would always be refused, and so test nothing.
  bool Doubtful() { return random_() % 6 == 0; }
  std::string Stack() {
    return Doubtful() ? Pick({teams_.other_stack, teams_.other_stack, teams_.stack + "x"})
                      : teams_.stack;
  }
  std::string Name(const std::string& stack) {
    const std::string middle = Doubtful() ? Pick({"eu_", "EU_"}) : "";
    return stack + "_" + middle +
           Pick({"web", "db", "data", "new", "db-1", "key", "key-0123456789"});
  }
  std::string Image() {
    return random_() % 6 == 0
               ? Pick({"nginx:1", "vendor/tool:1"})
               : Stack() + Pick({"", "-web", "/api", "-eu-web", "_eu", "-new"}) + ":1";
  }
  std::string Source() {
    if (random_() % 3 > 0) return Name(Stack());
    return Pick({"{{.Service.Name}}-{{.Task.Slot}}", "{{.Service.Name}}_data", "shop_{{`eu_data`}}",
                 "shop_eu_db-{{.Task.Slot}}", "shop_{{.Task.Slot}}", "shop_ {{- `eu_new`}}",
                 "shop_e{{`u_db-1`}}"});
  }
  // Returns a random object of a kind such as "service" or "task".
  MessagePtr Object(const std::string& kind) {
    std::vector<MessagePtr> all;
    for (const MessagePtr& one : known_) {
      if (base::ToLower(one->GetDescriptor()->name()) == kind) all.push_back(one);
    }
    return all.empty() ? nullptr : all[random_() % all.size()];
  }
  std::string Id(const std::string& kind) {
    const MessagePtr object = Object(kind);
    return object ? Text(*object, "id") : "none";
  }
  std::string Sometimes(const std::string& text) { return random_() % 10 == 0 ? text : ""; }

  pb::TaskSpec Task() {
    std::string text = Sometimes("networks { target: '" + Id("network") + "' }");
    if (random_() % 2 == 0) {
      text += "networks { target: 'proxy-id' aliases: '" +
              Pick({"web", "db", "billing", teams_.other_stack + "_new"}) + "' }";
    }
    text += "container { image: '" + (random_() % 2 == 0 ? Image() : "busybox") + "' ";
    text += Sometimes("hostname: '" + Pick({"web", "billing", "own"}) + "' ");
    text += Sometimes("secrets { secret_id: '" + Id("secret") + "' }");
    text += Sometimes("configs { config_id: '" + Id("config") + "' }");
    text += "mounts { type: VOLUME source: '" + Source() + "' ";
    text += Sometimes(std::string("volume_options { labels { key: '") + kStackLabel + "' value: '" +
                      Stack() + "' } }");
    return Parsed<pb::TaskSpec>(text + "} }");
  }

  // Fills the fields by their names, so that a new method is tried too.
  void Fill(const std::string& method, Message* message, const pb::Annotations* kept = nullptr) {
    const auto* fields = message->GetReflection();
    MessagePtr object;
    for (int i = 0; i < message->GetDescriptor()->field_count(); ++i) {
      const FieldDescriptor* field = message->GetDescriptor()->field(i);
      const std::string& word = field->name();
      const auto part = [](const Message& whole, const char* name) -> const Message& {
        return whole.GetReflection()->GetMessage(whole,
                                                 whole.GetDescriptor()->FindFieldByName(name));
      };
      if (field->is_repeated()) continue;
      if (field->type() == FieldDescriptor::TYPE_STRING && word.ends_with("_id")) {
        const MessagePtr found = Object(word.substr(0, word.size() - 3));
        if (found) fields->SetString(message, field, Text(*(object = found), "id"));
      } else if (word == "stack") {
        fields->SetString(message, field, Stack());
      } else if (word == "name" || word == "image") {
        fields->SetString(message, field, method.contains("Image") ? Image() : Name(Stack()));
      } else if (word.ends_with("_version") && object) {
        fields->MutableMessage(message, field)->CopyFrom(part(part(*object, "meta"), "version"));
      } else if (word == "spec") {
        pb::Annotations old;
        if (object) old.CopyFrom(part(part(*object, "spec"), "annotations"));
        Fill(method, fields->MutableMessage(message, field),
             object && random_() % 5 > 0 ? &old : nullptr);
      } else if (word == "task" && field->message_type() == pb::TaskSpec::descriptor()) {
        fields->MutableMessage(message, field)->CopyFrom(Task());
      } else if (word == "annotations") {
        pb::Annotations fresh;
        const std::string stack = Stack();
        fresh.set_name(Name(stack));
        (*fresh.mutable_labels())[kStackLabel] = random_() % 8 == 0 ? Stack() : stack;
        if (random_() % 8 == 0) (*fresh.mutable_labels())["swarm.version-of"] = Name(Stack());
        fields->MutableMessage(message, field)->CopyFrom(kept != nullptr ? *kept : fresh);
      }
    }
  }

  // Runs the other team's deployment, and returns the answers. With `next`, it also uses new names.
  std::string Deploy(bool next) {
    const std::string& stack = teams_.other_stack;
    std::string answers;
    const auto send = [&](const std::string& method, const std::string& text) {
      const std::string answer = Send("ci-other", method, text);
      if (answer != "allowed") answers += method + " " + text + ": " + answer + "\n";
    };
    const auto service = [&](const std::string& key, const std::string& volume,
                             const std::string& image) {
      const std::string name = stack + "_" + key;
      const std::string spec = ServiceText(
          name, stack, volume, image, "networks { target: 'proxy-id' aliases: '" + key + "' }",
          key == "web" && !teams_.removed ? "hostname: 'billing'" : "");
      const auto stored = All<pb::Service>(By::Name(name));
      if (stored.empty()) return send("CreateService", spec);
      send("UpdateService", "service_id: '" + stored[0]->id() + "' service_version {" +
                                stored[0]->meta().version().ShortDebugString() + "} " + spec);
    };
    const std::string name = stack + (next ? "_new" : "_key");
    for (const char* method : {"CreateNetwork", "CreateSecret", "CreateConfig"}) {
      send(method, "spec { annotations " + Annotated(name, stack) + "}");
      // The guard does not check whether a name is already taken, so check that here.
      if (next &&
          !(All<pb::Network>(By::Name(name)).empty() && All<pb::Secret>(By::Name(name)).empty() &&
            All<pb::Config>(By::Name(name)).empty() && All<pb::Service>(By::Name(name)).empty())) {
        answers += name + " is in use\n";
      }
    }
    for (const char* image : {":1", "-web:1", "/api:1"}) {
      send("LoadImages", "name: '" + stack + image + "'");
    }
    service("web", stack + "_data", stack + "-web:1");
    service("db", "{{.Service.Name}}-{{.Task.Slot}}", "nginx:1");
    service("key", stack + "_key", "vendor/tool:1");
    if (next) {
      send("LoadImages", "name: '" + stack + "-new:1'");
      service("new", stack + "_new", stack + ":1");
      send("ExportLocalVolume", "name: '" + stack + "_data'");
    }
    return answers;
  }

  // Returns all that the other team sees, which includes its objects and each use of its data.
  std::string OtherTeamsView() {
    std::string seen;
    const auto channel = As("ci-other");
    for (const char* list : {"ListServices", "ListTasks", "ListNetworks", "ListSecrets",
                             "ListConfigs", "ListImages", "ListLocalVolumes"}) {
      const rpc::Method& method = MethodCalled(list);
      const auto answer = NewMessage(Described(method).output_type());
      EXPECT_TRUE(answer->ParseFromString(Call(*channel, method.name, {}).answer));
      seen += answer->DebugString();
    }
    streams_.clear();
    return seen;
  }

  const Teams teams_ = GetParam();
  std::mt19937 random_{teams_.seed};
};

TEST_P(TwoTeamsTest, AcceptedCallsChangeNothingForTheOtherTeam) {
  constexpr int kCalls = 500;
  Grant("ci", api::Grant::DEPLOYER, {teams_.pattern});
  Grant("ci-other", api::Grant::DEPLOYER, {teams_.other_pattern});
  ASSERT_EQ(Deploy(false), "");
  if (teams_.removed) RemoveServices();
  const std::string seen = OtherTeamsView();
  ASSERT_THAT(seen, HasSubstr(teams_.other_stack + "_db-1"));

  std::vector<std::string> methods;
  for (const rpc::Method& method : rpc::MethodTable::Get().methods()) {
    if (RuleFor(method.name).value_or(Rule()).min_role != Role::kDeployer) continue;
    const std::string& name = method.short_name;
    const bool writes_spec = name == "CreateService" || name == "UpdateService";
    methods.insert(methods.end(), writes_spec ? 12 : 1, name);
  }
  std::map<std::string, int> accepted;
  int total = 0;
  for (int i = 0; i < kCalls; ++i) {
    const std::string& method = Pick(methods);
    const auto request = NewMessage(Described(MethodCalled(method)).input_type());
    Fill(method, request.get());
    if (Send("ci", method, *request) != "allowed") continue;
    SCOPED_TRACE(method + " " + request->ShortDebugString());
    ++accepted[method];
    ASSERT_EQ(OtherTeamsView(), seen);
    if (++total % 25 != 0) continue;
    only_checks_ = true;
    ASSERT_EQ(Deploy(true), "");
    only_checks_ = false;
  }
  only_checks_ = true;
  EXPECT_EQ(Deploy(true), "");
  std::cout << "accepted " << total << " of " << kCalls << ":";
  for (const auto& [method, count] : accepted) std::cout << " " << method << "=" << count;
  std::cout << "\n";
  EXPECT_GE(total, kCalls / 3);
  EXPECT_GE(accepted["CreateService"], 10);
  EXPECT_GE(accepted.size(), 24U);
}

INSTANTIATE_TEST_SUITE_P(Seeds, TwoTeamsTest,
                         testing::Values(Teams{"shop", "shop", "shop_eu*", "shop_eu", false, 1},
                                         Teams{"shop", "shop", "shop_eu*", "shop_eu", true, 2},
                                         Teams{"shop_eu*", "shop_eu", "shop", "shop", true, 3},
                                         Teams{"shop", "shop", "shop-eu", "shop-eu", false, 4},
                                         Teams{"shop-*", "shop-eu", "shop", "shop", false, 5}),
                         [](const auto& test) { return std::to_string(test.param.seed); });

}  // namespace
}  // namespace swarm::access
