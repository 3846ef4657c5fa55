#include "admission/review.h"

#include <gmock/gmock.h>

#include "admission/warnings.h"
#include "fakes/world.h"
#include "swarmkit/v1/control.pb.h"

namespace swarm::admission {
namespace {

using swarmd::v1::AdmissionServer;
using testing::ElementsAre;
using testing::HasSubstr;

class ReviewTest : public testing::Test, public Client {
 protected:
  ReviewTest() {
    spec_.mutable_annotations()->set_name("web");
    world_.Write([](Transaction& tx) {
      auto kind = std::make_shared<pb::Extension>();
      kind->set_id(kServerKind);
      kind->mutable_annotations()->set_name(kServerKind);
      return tx.Create(std::move(kind));
    });
  }
  void Ask(Server server, std::shared_ptr<const Question> /*question*/,
           Function<void(Answer)> done) noexcept override {
    asked_.push_back(server.settings.name());
    done(answers_[server.settings.name()]);
  }
  void Close() noexcept override {}

  void AddServer(const std::string& name, AdmissionServer::OnFailure on_failure = {}) {
    world_.Write([&](Transaction& tx) {
      AdmissionServer server;
      server.set_on_failure(on_failure);
      auto resource = std::make_shared<pb::Resource>();
      resource->set_id(name);
      resource->set_kind(kServerKind);
      resource->mutable_annotations()->set_name(ResourceNameOf(name));
      resource->mutable_payload()->PackFrom(server);
      return tx.Create(std::move(resource));
    });
  }
  Status Check() { return review_->Check("create", spec_, nullptr, *world_.view()); }
  Status Decide() {
    Status verdict = Check();
    for (; review_->open(); verdict = Check()) review_->Ask([] {});
    return verdict;
  }

  fakes::World world_;
  pb::ServiceSpec spec_;
  std::map<std::string, Answer> answers_;
  std::vector<std::string> asked_;
  std::shared_ptr<Review> review_ = std::make_shared<Review>(this, User{"socket"}, false);
};

TEST_F(ReviewTest, AnAnswerCountsOnlyForItsChangeAndItsServer) {
  EXPECT_TRUE(Check().ok());
  AddServer("a");
  EXPECT_TRUE(Decide().ok());
  AddServer("b");
  EXPECT_TRUE(Decide().ok());
  EXPECT_THAT(asked_, ElementsAre("a", "b"));

  spec_.mutable_replicated()->set_replicas(9);
  answers_["b"].verdict = {Code::kPermissionDenied, "no"};
  EXPECT_EQ(Decide(), answers_["b"].verdict);
  world_.Write([](Transaction& tx) { return tx.Remove<pb::Resource>("b"); });
  EXPECT_TRUE(Check().ok());
}

TEST_F(ReviewTest, GivesUpOnAServiceThatKeepsChanging) {
  AddServer("a");
  Status verdict = Check();
  for (; review_->open(); verdict = Check()) {
    review_->Ask([] {});
    spec_.mutable_replicated()->set_replicas(asked_.size());
  }
  EXPECT_EQ(verdict.message(), "update out of sequence");
}

TEST_F(ReviewTest, AppliesTheFailurePolicyAndAsksAnUnreachableServerOnce) {
  AddServer("a", AdmissionServer::ALLOW);
  answers_["a"] = {.failure = "no answer", .silent = true};
  EXPECT_TRUE(Decide().ok());
  spec_.mutable_annotations()->set_name("db");
  EXPECT_TRUE(Decide().ok());
  EXPECT_THAT(review_->TakeWarnings(), ElementsAre(HasSubstr("service db: no answer")));
  EXPECT_THAT(asked_, ElementsAre("a"));

  AddServer("b");
  answers_["b"].failure = "HTTP status 500";
  EXPECT_THAT(Decide().message(), HasSubstr("swarmctl admission rm b"));
  // An error about one service says nothing about the next.
  answers_["b"] = {};
  spec_.mutable_annotations()->set_name("cache");
  EXPECT_TRUE(Decide().ok());
}

TEST_F(ReviewTest, OnlyADryRunIgnoresARemovedServer) {
  AddServer("a");
  answers_["a"].verdict = {Code::kAborted, "removed"};
  EXPECT_FALSE(Decide().ok());
  review_ = std::make_shared<Review>(this, User{"socket"}, true);
  EXPECT_TRUE(Decide().ok());
}

TEST_F(ReviewTest, ALeaderWithoutThePluginAdmitsNothing) {
  AddServer("a");
  review_ = std::make_shared<Review>(nullptr, User{"socket"}, false);
  EXPECT_THAT(Decide().message(), HasSubstr("lacks the plugin admission-http"));
}

TEST(AdmissionServersTest, AShownUrlHasNoLoginAndNoQuery) {
  AdmissionServer server;
  server.set_url("https://me:pass@host:1/a@b?token=x");
  EXPECT_EQ(WithoutUrlSecrets(server).url(), "https://host:1/a@b");
}

TEST(AdmissionWarningsTest, AreAppendedToAResponseAndReadBack) {
  pb::CreateServiceResponse response;
  response.mutable_service()->set_id("id");
  const auto read =
      WithWarnings(Payload::Of(response), {"a", "b", "a"}).As<pb::CreateServiceResponse>().value();
  EXPECT_EQ(read->service().id(), "id");
  EXPECT_THAT(WarningsIn(*read), ElementsAre("a", "b"));
}

}  // namespace
}  // namespace swarm::admission
