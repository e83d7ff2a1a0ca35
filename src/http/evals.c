// SPDX-License-Identifier: Apache-2.0
/* /v1/evaluations, /v1/evaluations/count, /v1/evaluation/... */
#include "http/endpoints.h"

const struct http_route http_eval_routes[] = {
    {HTTP_GET, "/v1/evaluations", "Eval.List", .params = "job=FilterJobID status=FilterEvalStatus",
     .show = "Evaluations", .flags = ROUTE_SHARED},
    {HTTP_GET, "/v1/evaluation/*", "Eval.GetEval", .id = "EvalID",
     .params = "related=IncludeRelated", .show = "Eval", .missing = "eval not found"},
    {HTTP_GET, "/v1/evaluation/*/allocations", "Eval.Allocations", .id = "EvalID",
     .show = "Allocations"},
    {HTTP_DELETE, "/v1/evaluations", "Eval.Delete", .flags = ROUTE_BODY},
    {HTTP_GET, "/v1/evaluations/count", "Eval.Count"},
    {0},
};
