using static Lutra.Server.Tests.Auth.Matrix.MatrixCaller;

namespace Lutra.Server.Tests.Auth.Matrix;

/// <summary>Who may call each HTTP route, and an example request: its method, its target and its body.</summary>
internal static class RestRows
{
    public const string Peers = "peers";

    public static readonly string[] Monitoring =
        ["GET /health", "GET /livez", "GET /livez/{check}", "GET /readyz", "GET /readyz/{check}", "GET /metrics", "GET /version"];

    public static readonly (string LetIn, string Request)[] All =
    [
        .. For(Anybody, Monitoring),
        .. For(
            Anybody, "GET /", "GET /console", "GET /console/me", "GET /console/{file}", "GET /lab", "GET /lab/{file}", "GET /openapi.json",
            "GET /auth", $"POST /auth/login {{'name':'reader','password':'{AuthNode.Password}'}}", "POST /raft/requestVote",
            "POST /raft/appendEntries"),
        .. For(Peers, "GET /raft/stream"),
        .. For(
            User, "GET /status", "GET /leader", "GET /members", "GET /revision", "POST /leases", "GET /doctor", "GET /doctor/cluster",
            "GET /console/cluster", "GET /clients", "POST /console/difference?before_bytes=1 ab",
            "POST /console/yaml a", "POST /console/settings {'a':'b'}",
            "POST /console/read {'a':'b'}",
            "POST /console/edit-review?key={key} a", "GET /console/locks", "GET /console/leases", "GET /console/lease?id=1",
            "POST /console/renew", "POST /console/sign-out"),
        .. For("self root", "GET /users/{user}"),
        .. For(
            Read, "GET /key?key={key}", "GET /key/{key}", "GET /keys?prefix={key}", "GET /kv/get?key={key}", "GET /kv/get/{key}",
            "GET /config/{prefix}", "GET /watch?key={key}", "GET /history?key={key}", "GET /diff?key={key}&from_revision=1",
            "GET /locks/{name}", "PUT /locks/{name}?lease=1", "DELETE /locks/{name}?lease=1", "GET /leases", "GET /leases/{lease}?keys",
            "GET /roles/{role}", "GET /console/tree?prefix={key}", "GET /console/search?prefix={key}&contains=a",
            "GET /console/page?prefix={key}", "GET /usage?prefix={key}", "POST /console/entries?contains=a ['bS9r']",
            "GET /console/compare?from={key}&to={key}", "GET /console/copy?from=m/elected/1&to={key}",
            "POST /console/document-review?prefix={prefix} {'a':'b'}", "GET /console/export?prefix={key}"),
        .. For(
            Write, "PUT /key?key={key} {'value':''}", "PUT /key/{key} {'value':''}", "DELETE /key?key={key}", "DELETE /key/{key}",
            "DELETE /keys?prefix={key}", "POST /kv/put {'key':'{key}','value':''}", "PUT /kv/put {'key':'{key}','value':''}",
            "DELETE /kv/delete?key_base64=bS9r", "DELETE /kv/delete/{key}",
            "POST /txn {'then':[{'put':{'key':'{key}','value':''}}]}",
            "DELETE /leases/{lease}", "POST /leases/{lease}/keepalive"),
        .. For(
            Both, "PUT /config/{prefix} {'a':'b'}", "POST /locks/{name}", "POST /undo?revision=2&dry_run",
            "POST /revert?prefix={key}&to_revision=1", "POST /console/copy?from=m/elected/1&to={key}&revision=0",
            "POST /console/review [{'key':'bS9r','revision':0,'value':''}]",
            "POST /console/import [{'key':'bS9r','revision':0,'value':''}]"),
        .. For(
            Root, "GET /kv/all", "POST /compact", "GET /snapshot", "POST /backup/acknowledge", "GET /follow", "POST /follow/compare",
            "POST /follow/takeover", "POST /follow/abort", "POST /follow/force", "POST /members", "POST /join", "POST /leave",
            "DELETE /members/{member}", "POST /members/{member}/promote", "POST /members/{member}/replace", "POST /leader",
            "POST /auth/enable", "POST /auth/disable", "GET /auth/accounts", "PUT /auth/accounts", "GET /users", "POST /users",
            "DELETE /users/{user}", "PUT /users/{user}/password", "PUT /users/{user}/roles/{role}", "DELETE /users/{user}/roles/{role}",
            "GET /roles", "POST /roles", "DELETE /roles/{role}", "POST /roles/{role}/permissions", "DELETE /roles/{role}/permissions"),
    ];

    private static IEnumerable<(string, string)> For(string letIn, params string[] requests) => requests.Select(each => (letIn, each));
}
