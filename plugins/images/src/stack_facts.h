// Gathers at the leader what a deployment must know about the images of its stack: the digests that
// its services run, and what the nodes' Docker Engines have.
// Threading: [loop].
#pragma once

#include "directory.h"
#include "protocol.h"
#include "service_data/catalog.h"
#include "tag_lookup.h"

namespace swarm::image_sharing {

struct FactSources {
  ComponentContext& context;
  Directory& directory;
  TagLookup& lookup;
  const service_data::Catalog& data;
};

// Adds `of_stack` to the response, and replies. A node or a registry that does not answer delays
// the reply by a few seconds.
void ReplyWithStackFacts(const FactSources& sources, const api::ListImagesRequest& request,
                         api::ListImagesResponse response, UnaryReply reply);

}  // namespace swarm::image_sharing
