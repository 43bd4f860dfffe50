using System.CommandLine;
using System.Text.Json.Nodes;
using Lutra.Cli.Input;
using Lutra.Cli.Output;

namespace Lutra.Cli.Client;

internal sealed class PutCommand : ClientCommand
{
    private readonly Argument<string> key = new("key") { Description = "The key" };
    private readonly Argument<string> value = new("value") { Description = "The value; - reads it from standard input" };
    private readonly Option<bool> previous = new("--prev") { Description = "Also show the previous value" };
    private readonly Option<string?> idempotencyKey = new("--idempotency-key")
    {
        Description = "A retry with the same idempotency key has no effect and returns the first result",
    };

    private readonly Option<long> ttl = new("--ttl") { HelpName = "SECONDS", Description = "Delete the key after this time, by attaching it to a new lease" };
    private readonly Option<long> lease = new("--lease") { Description = "Attach the key to this lease" };

    private PutCommand()
        : base("put", "Writes a key")
    {
        Add(key);
        Add(value);
        Add(previous);
        Add(idempotencyKey);
        Add(ttl);
        Add(lease);
    }

    public static Command Create() => new PutCommand();

    protected override async Task<ExitCode> RunAsync(ILutraClient client, ParseResult parsed, ResultWriter writer, CancellationToken cancellationToken)
    {
        var text = parsed.GetRequiredValue(value);
        var bytes = text == "-" ? await StandardInput.ReadValueAsync(cancellationToken) : TextFormat.ToBytes(text);
        var attached = await LeaseAsync(client, parsed, cancellationToken);
        var put = new PutOperation(TextFormat.ToBytes(parsed.GetRequiredValue(key)), bytes, attached, parsed.GetValue(previous));
        var done = await client.PutAsync(put, new WriteOptions(parsed.GetValue(idempotencyKey)), cancellationToken);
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

    private async ValueTask<long> LeaseAsync(ILutraClient client, ParseResult parsed, CancellationToken cancellationToken)
    {
        if (parsed.GetResult(ttl) is null)
            return parsed.GetValue(lease);
        if (parsed.GetValue(lease) != 0)
            throw new LutraException(LutraError.InvalidArgument, "--ttl and --lease cannot be combined, because --ttl creates a lease.");
        if (parsed.GetValue(idempotencyKey) is not null)
            throw new LutraException(LutraError.InvalidArgument, "--ttl and --idempotency-key cannot be combined, because a retry would create another lease. Create one with 'lutra lease grant' and use --lease.");
        return (await client.GrantLeaseAsync(parsed.GetValue(ttl), cancellationToken: cancellationToken)).Lease;
    }
}
