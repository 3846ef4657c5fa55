#pragma once

#include <google/protobuf/text_format.h>
#include <gtest/gtest.h>

#include <string>

#include "model/service.h"

namespace swarm::model {

template <class Message>
Message FromText(const std::string& text) {
  Message message;
  EXPECT_TRUE(google::protobuf::TextFormat::ParseFromString(text, &message)) << text;
  return message;
}

// Returns the service `web` with these labels and further fields.
inline pb::ServiceSpec Web(const std::map<std::string, std::string>& labels,
                           const std::string& fields = "") {
  auto spec = FromText<pb::ServiceSpec>(fields);
  spec.mutable_annotations()->set_name("web");
  spec.mutable_annotations()->mutable_labels()->insert(labels.begin(), labels.end());
  return spec;
}

}  // namespace swarm::model
