using System.Text.Json.Nodes;
using Lutra.Server.Calls.Auth;
using Lutra.Server.Etcd;

namespace Lutra.Server.Tests.Auth.Matrix;

/// <summary>Every route and method, at every listener, with every kind of caller. One without a row fails, as does a wrong row.</summary>
public sealed class CallMatrixTests(MatrixNode node) : IClassFixture<MatrixNode>
{
    public static TheoryData<Listener> Listeners => [.. Enum.GetValues<Listener>()];

    [Fact]
    public void Every_route_and_method_has_a_row()
    {
        using var authenticator = new Authenticator(new());
        var served = node.Servers[0].Routes.Paths.SelectMany(path => path.Routes).Select(route => route.Name)
            .Union(new EtcdApi(LutraNode.Create(new() { InMemory = true }), authenticator, new(), hasTls: false, default).Methods.Keys)
            .Union(GrpcRows.Described.Select(method => $"/{method.Service.FullName}/{method.Name}"));
        Assert.Equal(served.Order(), MatrixCall.All.Select(call => call.Name).Distinct().Order());
    }

    [Theory]
    [MemberData(nameof(Listeners))]
    public async Task K06_each_call_admits_exactly_the_callers_of_its_row_and_logs_them(Listener listener)
    {
        var wrong = new List<string>();
        foreach (var caller in MatrixCaller.All.Where(caller => IsTried(listener, caller)))
        {
            var admitted = new List<MatrixCall>();
            File.Delete(node.Node.Options.AccessLog!);

            // Disabling authentication ends the tokens, so it comes last in each API. Signing out gets a token of its own.
            foreach (var calls in MatrixCall.All.GroupBy(call => (call.Api, call.Name == "POST /console/sign-out")))
            {
                using var http = await node.ConnectAsync(listener, caller);
                foreach (var call in calls.OrderBy(call => call.Name.EndsWith("disable", StringComparison.OrdinalIgnoreCase)))
                {
                    var expected = Expected(listener, caller, call);
                    var seen = await OutcomeAsync(call, http, mayBeAbsent: expected == "absent");
                    if (seen != expected)
                        wrong.Add($"{caller.Kind} {caller.Name}, {call.Request}: {seen}, but must be {expected}");
                    else if (seen == "in" && call.LetIn != MatrixCaller.Anybody && listener != Listener.Peer)
                        admitted.Add(call);
                }

                await node.Node.Users.ChangeAsync(new EnableAuth());
            }

            Assert.True(wrong.Count == 0, string.Join('\n', wrong));
            await Record.ExceptionAsync(() => Poll.UntilAsync(() => Unlogged(caller, admitted).Count == 0));
            Assert.Empty(Unlogged(caller, admitted));
        }
    }

    // The full tier tries every caller at every listener.
    private static bool IsTried(Listener listener, MatrixCaller caller) => (listener <= Listener.MutualTls || !caller.HasCertificate)
        && Tier.Pick(caller.Name == "none" || (listener == Listener.Tls && (caller.Kind == "token" || caller.Name is "reader" or "writer")),
            full: true);

    private static string Expected(Listener listener, MatrixCaller caller, MatrixCall call)
    {
        if (listener == Listener.Peer)
            return "absent";

        // An untrusted certificate fails in the handshake.
        if (caller is ("certificate", "bad"))
            return "absent";
        if (call.LetIn == RestRows.Peers || (listener == Listener.MutualTls && !caller.HasCertificate))
            return "no certificate";
        if (listener == Listener.Metrics)
            return RestRows.Monitoring.Contains(call.Name) ? "in" : "absent";
        if (call.Api == Api.Gateway && caller.HasCertificate)
            return "no user";

        // etcd's API takes passwords only in a login.
        var name = caller.Kind == "password" && call.Api != Api.Rest ? "bad" : caller.Name;
        var names = call.LetIn.Split(' ');
        return names.Contains(name) || (names[0] == "self" && (name, caller.LoggedName) is ("reader", "reader"))
            ? "in"
            : name switch { "none" => "no user", "bad" or "expired" => "bad login", _ => "denied" };
    }

    private async Task<string> OutcomeAsync(MatrixCall call, HttpClient http, bool mayBeAbsent)
    {
        try
        {
            var (status, outcome) = await call.SendAsync(node, http);
            if (call.Request.StartsWith("GET", StringComparison.Ordinal) && status is 401 or 403 && Tier.Pick(false, full: true))
            {
                var head = await (call with { Request = $"HEAD{call.Request[3..]}" }).SendAsync(node, http);
                Assert.True(head.Status == status || head.Status is 404 or 405, $"HEAD for {call.Request}: {head.Status}");
            }

            return mayBeAbsent && status == 404 ? "absent" : outcome;
        }
        catch (Exception closed) when (mayBeAbsent && closed is HttpRequestException or IOException)
        {
            return "absent";
        }
    }

    /// <summary>The calls without a line of their own, which must name the keys if there are any.</summary>
    private List<MatrixCall> Unlogged(MatrixCaller caller, List<MatrixCall> calls)
    {
        var file = node.Node.Options.AccessLog!;
        var lines = (calls.Count > 0 && File.Exists(file) ? File.ReadAllText(file) : "").Split('\n')[..^1]
            .Select(line => JsonNode.Parse(line)!)
            .Where(line => ((string?)line["user"], (string?)line["credential"]) == (caller.LoggedName, caller.Kind))
            .ToLookup(line => (string?)line["call"], line => line["keys"] is not null);
        return calls.FindAll(call =>
            lines[call.Name].Count(hasKeys => hasKeys || !NamesKeys(call)) < calls.Count(other => other.Name == call.Name));

        static bool NamesKeys(MatrixCall call) => call.LetIn is MatrixCaller.Read or MatrixCaller.Write or MatrixCaller.Both
            && !call.Name.Contains("lease", StringComparison.OrdinalIgnoreCase)
            && !call.Name.Contains("role", StringComparison.OrdinalIgnoreCase);
    }
}
