using System.CommandLine;
using System.Text.Json.Nodes;
using Lutra.Cli.Client;
using Lutra.Cli.Input;
using Lutra.Cli.Output;
using Lutra.Recipes.Transactions;

namespace Lutra.Cli.Commands.Keys;

internal sealed class PutCommand : ClientCommand
{
    private readonly Argument<string> key = new("key") { Description = "The key" };
    private readonly Argument<string> value = new("value") { Description = "The value; - reads it from standard input" };
    private readonly Option<bool> previous = new("--prev") { Description = "Also show the previous value" };
    private readonly Option<string?> idempotencyKey = new("--idempotency-key")
    {
        Description = "A retry with the same idempotency key has no effect and returns the first result",
    };

    private readonly DurationOption ttl = new("--ttl", "Delete the key after this time, such as 30s or 10m, by giving it a new lease");
    private readonly Option<long> lease = new("--lease") { Description = "Attach the key to this lease" };
    private readonly Option<bool> ifAbsent = new("--if-absent") { Description = "Write only if the key does not exist" };
    private readonly Option<long?> ifRevision = new("--if-revision")
    {
        Description = "Write only if the key was last written at this revision, which get -o json shows; 0: if it does not exist",
        HelpName = "N",
    };

    public PutCommand()
        : base("put", "Writes a key")
    {
        Aliases.Add("set");
        Add(key);
        Add(value);
        Add(previous);
        Add(idempotencyKey);
        Add(ttl);
        Add(lease);
        Add(ifAbsent);
        Add(ifRevision);
    }

    protected override async Task<ExitCode> RunAsync(ILutraClient client, ParseResult parsed, ResultWriter writer, CancellationToken cancellationToken)
    {
        var text = parsed.GetRequiredValue(value);
        var bytes = text == "-" ? await StandardInput.ReadValueAsync(cancellationToken) : TextFormat.ToBytes(text);
        var put = new PutOperation(TextFormat.ToBytes(parsed.GetRequiredValue(key)), bytes, parsed.GetValue(lease), parsed.GetValue(previous));
        var options = new WriteOptions(parsed.GetValue(idempotencyKey));
        var done = (ExpectedRevision(parsed), TimeToLive(parsed)) switch
        {
            ({ } expected, var timeToLive) => await PutIfAsync(client, put, expected, timeToLive, options, cancellationToken),
            (null, { } timeToLive) => await client.PutExpiringAsync(put, timeToLive, options, cancellationToken),
            _ => await client.PutAsync(put, options, cancellationToken),
        };
        if (done is null)
            return ExitCode.CompareFailed;
        var attached = put.Lease != 0 ? put.Lease : done.Lease;
        if (writer.IsJson)
        {
            var json = new JsonObject { ["revision"] = done.Revision.Value };
            if (attached != 0)
                json["lease"] = attached;
            if (parsed.GetValue(previous))
                json["previous"] = done.Previous is null ? null : ResultWriter.Json(done.Previous);
            ResultWriter.Json(json);
            return ExitCode.Ok;
        }

        Console.Out.WriteLine("OK");
        if (done.Previous is not null)
            Console.Out.WriteLine(ResultWriter.Text(done.Previous.Value.Span));
        return ExitCode.Ok;
    }

    /// <returns>Null, after a message, if the key is not at the expected revision.</returns>
    private static async Task<PutResult?> PutIfAsync(
        ILutraClient client, PutOperation put, long expected, TimeSpan? timeToLive, WriteOptions options,
        CancellationToken cancellationToken)
    {
        // The read tells the new lease, or why the compare failed.
        var read = new RangeOperation(KeyRange.Single(put.Key), KeysOnly: true);
        Operation[] writes = timeToLive is { } time ? [ExpiringOperation.Of(put, time), read] : [put];
        var result = await client.Transaction().If(AtomicWrite.IsAt(put.Key, expected)).Then(writes).Else(read)
            .RunAsync(options, cancellationToken);
        var now = (result.Results[^1] as RangeResult)?.KeyValues.FirstOrDefault();
        if (result.Succeeded)
            return (PutResult)result.Results[0] with { Revision = result.Revision, Lease = now?.Lease ?? 0 };
        var reason = now is null ? "does not exist" : $"exists, and was last written at revision {now.ModRevision}";
        ErrorOutput.Write($"The key {reason}. Nothing was changed.");
        return null;
    }

    private long? ExpectedRevision(ParseResult parsed) => (parsed.GetValue(ifAbsent), parsed.GetValue(ifRevision)) switch
    {
        (true, null) => 0,
        (true, _) => throw new UsageException("--if-absent and --if-revision cannot be combined."),
        (false, < 0) => throw new UsageException("--if-revision must not be negative."),
        (false, var expected) => expected,
    };

    private TimeSpan? TimeToLive(ParseResult parsed)
    {
        if (parsed.GetValue(ttl) is not { } timeToLive)
            return null;
        if (parsed.GetValue(lease) != 0)
            throw new UsageException("--ttl and --lease cannot be combined, because --ttl creates a lease.");
        return timeToLive.TotalSeconds >= 1
            ? timeToLive
            : throw new UsageException("--ttl must be at least 1 second.");
    }
}
