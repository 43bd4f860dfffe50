using System.Diagnostics;
using System.Text.Json.Nodes;
using Lutra.Cli.Client;
using Lutra.Cli.Output;
using Lutra.Client;
using AlarmAction = Lutra.Protocol.Etcd.AlarmRequest.Types.AlarmAction;

namespace Lutra.Cli.Commands.Etcd;

/// <summary>
/// Lutra under the name <c>etcdctl</c>. It has only <c>endpoint health</c>, with etcdctl's verdicts and lines, so that the health checks
/// of containers work unchanged. Every failure exits with 1, because Docker reserves 2.
/// </summary>
internal static class EtcdctlCommand
{
    /// <param name="suggest">Names Lutra's command for another one of etcdctl.</param>
    public static async Task<ExitCode> RunAsync(string[] args, Func<string[], string> suggest)
    {
        var arguments = new EtcdctlArguments(args);
        if (arguments.Words is not ["endpoint", "health", ..])
            return Fail($"This etcdctl is part of Lutra, and has only 'endpoint health'. {suggest([.. arguments.Words])}");
        if (arguments.Fault is { } fault)
            return Fail(fault);
        var format = arguments.Text("write-out") ?? "simple";
        if (format is not ("simple" or "json" or "table"))
            return Fail("--write-out must be simple, json or table.");
        try
        {
            var results = await CheckAllAsync(arguments);
            Print(results, format);
            return results.Length > 0 && results.All(result => result.Error is null) ? ExitCode.Ok : Fail("unhealthy cluster");
        }
        catch (Exception failure) when (failure is LutraException or FormatException or ArgumentException or Tls.TlsException)
        {
            return Fail(failure.Message);
        }
    }

    private static async Task<Health[]> CheckAllAsync(EtcdctlArguments arguments)
    {
        var addresses = arguments.Addresses;
        var dialTimeout = arguments.Duration("dial-timeout") ?? TimeSpan.FromSeconds(2);
        var options = new LutraClientOptions
        {
            Endpoints = [.. addresses.Select(arguments.EndpointOf)],
            Transport = LutraTransport.Grpc,
            ConnectTimeout = dialTimeout,
            Timeout = dialTimeout + (arguments.Duration("command-timeout") ?? TimeSpan.FromSeconds(5)),
            Tls = arguments.Tls(),
            TlsNames = ClientTlsFlags.Names,
            Credentials = arguments.Credentials(),
        };
        if (arguments.Switch("cluster") is true)
        {
            await using var client = new LutraClient(options);
            var started = (await client.MembersAsync()).Members.Where(member => member.HasStarted && member.ClientAddress.Length > 0);
            addresses = [.. started.Select(member => $"{options.Endpoints[0].Scheme}://{member.ClientAddress}")];
        }

        return await Task.WhenAll(
            addresses.Select(address => CheckAsync(address, options with { Endpoints = [arguments.EndpointOf(address)] })));
    }

    private static async Task<Health> CheckAsync(string address, LutraClientOptions options)
    {
        var watch = Stopwatch.StartNew();
        string? error;
        try
        {
            error = await FindAlarmsAsync(options);
        }
        catch (LutraException failure)
        {
            error = ResultWriter.Text(failure.Message);
        }

        return new Health(address, FormattableString.Invariant($"{watch.Elapsed.TotalMilliseconds:0.###}ms"), error);
    }

    private static async Task<string?> FindAlarmsAsync(LutraClientOptions options)
    {
        await using var client = new LutraClient(options);
        try
        {
            // This read needs a majority, but unlike that of a key no permission.
            var alarms = await client.AlarmAsync(AlarmAction.Get, default, CancellationToken.None);
            var kinds = alarms.Select(alarm => alarm.Kind.ToString().ToUpperInvariant());
            return alarms.Length == 0 ? null : $"Active Alarm(s): {string.Join(' ', kinds)}";
        }
        catch (LutraException failure) when (failure.Error == LutraError.Denied && options.Tls?.Files.CertificateFile is not null)
        {
            // Checks often show the node's own certificate, which names no user. This route needs none, and fails on an alarm too.
            await using var anonymous = new OperatorClient(options.Tls, ClientTlsFlags.Names, user: null, options.Timeout);
            await anonymous.CallAsync([$"{options.Endpoints[0]}"], HttpMethod.Get, "/health", _ => "", null, CancellationToken.None);
            return null;
        }
    }

    private static void Print(Health[] results, string format)
    {
        if (format == "json")
            ResultWriter.Json(new JsonArray([.. results.Select(result => result.Json())]));
        else if (format == "table")
            new ResultWriter(OutputFormat.Table).Rows(["ENDPOINT", "HEALTH", "TOOK", "ERROR"], results.Select(result => result.Cells));
        else
            Array.ForEach(results, result => (result.Error is null ? Console.Out : Console.Error).WriteLine(result.Line));
    }

    private static ExitCode Fail(string message)
    {
        ErrorOutput.Write(message);
        return ExitCode.Error;
    }

    private sealed record Health(string Endpoint, string Took, string? Error)
    {
        public string Line => Error is null
            ? $"{Endpoint} is healthy: successfully committed proposal: took = {Took}"
            : $"{Endpoint} is unhealthy: failed to commit proposal: {Error}";

        public string[] Cells => [Endpoint, Error is null ? "true" : "false", Took, Error ?? ""];

        public JsonObject Json()
        {
            var json = new JsonObject { ["endpoint"] = Endpoint, ["health"] = Error is null, ["took"] = Took };
            if (Error is not null)
                json["error"] = Error;
            return json;
        }
    }
}
