using System.CommandLine;
using System.Globalization;
using System.Text.Json.Nodes;
using Lutra.Abstractions.Text;
using Lutra.Cli.Client;
using Lutra.Cli.Input;
using Lutra.Cli.Output;

namespace Lutra.Cli.Commands.Leases;

internal static class LeaseCommand
{
    public static Command Create() => new("lease", "Manages leases, which delete their keys when they expire")
    {
        new LeaseGrantCommand(),
        new LeaseKeepAliveCommand(),
        new LeaseRevokeCommand(),
        new LeaseGetCommand(),
        new LeaseListCommand(),
        new LeasePruneCommand(),
    };

    public static Argument<long> LeaseArgument() => new("lease") { Description = "The id of the lease" };
}

internal sealed class LeaseGrantCommand : ClientCommand
{
    private readonly Argument<long> ttl = new("ttl")
    {
        Description = "The time to live: seconds, or a duration such as 30s or 10m",
        CustomParser = result => long.TryParse(result.Tokens[0].Value, CultureInfo.InvariantCulture, out var seconds)
            ? seconds
            : DurationText.WholeSeconds(DurationOption.Parse("ttl", result)),
    };

    private readonly Option<long> id = new("--id") { Description = "The id of the lease [default: chosen by the server]" };

    public LeaseGrantCommand()
        : base("grant", "Creates a lease and prints its id")
    {
        Add(ttl);
        Add(id);
    }

    protected override async Task<ExitCode> RunAsync(ILutraClient client, ParseResult parsed, ResultWriter writer, CancellationToken cancellationToken)
    {
        var granted = await client.GrantLeaseAsync(parsed.GetRequiredValue(ttl), parsed.GetValue(id), cancellationToken);
        var line = writer.IsTable ? $"{granted.Lease} (for {granted.TtlSeconds} seconds)" : $"{granted.Lease}";
        writer.Write(new JsonObject { ["lease"] = granted.Lease, ["ttl"] = granted.TtlSeconds }, line);
        return ExitCode.Ok;
    }
}

internal sealed class LeaseKeepAliveCommand : ClientCommand
{
    private readonly Argument<long> lease = LeaseCommand.LeaseArgument();
    private readonly Option<bool> once = new("--once") { Description = "Renew it once, instead of until Ctrl+C" };

    public LeaseKeepAliveCommand()
        : base("keep-alive", "Keeps a lease alive")
    {
        Add(lease);
        Add(once);
    }

    protected override async Task<ExitCode> RunAsync(ILutraClient client, ParseResult parsed, ResultWriter writer, CancellationToken cancellationToken)
    {
        try
        {
            while (true)
            {
                var status = await client.KeepAliveAsync(parsed.GetRequiredValue(lease), cancellationToken);
                writer.Write(LeaseGetCommand.Json(status, withKeys: false), $"lease {status.Lease} has {status.TtlSeconds} seconds");
                if (parsed.GetValue(once))
                    return ExitCode.Ok;
                await Task.Delay(TimeSpan.FromSeconds(Math.Max(1, status.GrantedTtlSeconds / 3.0)), cancellationToken);
            }
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested && !parsed.GetValue(once))
        {
            // Ctrl+C ends the command. The lease expires afterwards.
            return ExitCode.Ok;
        }
    }
}

internal sealed class LeaseRevokeCommand : ClientCommand
{
    private readonly Argument<long> lease = LeaseCommand.LeaseArgument();

    public LeaseRevokeCommand()
        : base("revoke", "Revokes a lease and deletes its keys") => Add(lease);

    protected override async Task<ExitCode> RunAsync(ILutraClient client, ParseResult parsed, ResultWriter writer, CancellationToken cancellationToken)
    {
        var revoked = await client.RevokeLeaseAsync(parsed.GetRequiredValue(lease), cancellationToken);
        writer.Write(new JsonObject { ["revision"] = revoked.Revision.Value }, "OK");
        return ExitCode.Ok;
    }
}

internal sealed class LeaseGetCommand : ClientCommand
{
    private readonly Argument<long> lease = LeaseCommand.LeaseArgument();
    private readonly Option<bool> keys = new("--keys") { Description = "Also show the attached keys" };

    public LeaseGetCommand()
        : base("get", "Shows the remaining time of a lease")
    {
        Add(lease);
        Add(keys);
    }

    public static JsonObject Json(LeaseStatus status, bool withKeys)
    {
        var json = new JsonObject { ["lease"] = status.Lease, ["granted_ttl"] = status.GrantedTtlSeconds, ["ttl"] = status.TtlSeconds };
        if (withKeys)
            json["keys"] = new JsonArray([.. status.Keys.Select(key => (JsonNode)ResultWriter.Text(key.Span))]);
        return json;
    }

    protected override async Task<ExitCode> RunAsync(ILutraClient client, ParseResult parsed, ResultWriter writer, CancellationToken cancellationToken)
    {
        var withKeys = parsed.GetValue(keys);
        var status = await client.LeaseAsync(parsed.GetRequiredValue(lease), withKeys, cancellationToken);
        if (writer.IsJson)
        {
            ResultWriter.Json(Json(status, withKeys));
            return ExitCode.Ok;
        }

        Console.Out.WriteLine($"lease {status.Lease} has {status.TtlSeconds} of {status.GrantedTtlSeconds} seconds");
        foreach (var key in status.Keys)
            Console.Out.WriteLine(ResultWriter.Text(key.Span));
        return ExitCode.Ok;
    }
}

internal sealed class LeaseListCommand() : ClientCommand("list", "Lists the ids of all leases")
{
    protected override async Task<ExitCode> RunAsync(ILutraClient client, ParseResult parsed, ResultWriter writer, CancellationToken cancellationToken)
    {
        var leases = await client.LeasesAsync(cancellationToken);
        if (writer.IsJson)
            ResultWriter.Json(new JsonArray([.. leases.Select(lease => (JsonNode)lease)]));
        else if (leases.Length > 0)
            Console.Out.WriteLine(string.Join(Console.Out.NewLine, leases));
        return ExitCode.Ok;
    }
}
