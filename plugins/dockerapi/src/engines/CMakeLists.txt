target_sources(dockerapi_lib PRIVATE
  broadcast.cpp containers.cpp create_request.cpp creation.cpp dial.cpp engine.cpp engine_events.cpp
  engine_inventory.cpp engine_router.cpp engine_routes.cpp engines.cpp fan_out.cpp finder.cpp
  images.cpp merge_replies.cpp no_engine.cpp placement.cpp progress.cpp route_target.cpp tunnel.cpp)
