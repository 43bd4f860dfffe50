using System.CommandLine;
using System.Text.Json.Nodes;
using Lutra.Cli.Client;
using Lutra.Cli.Input;
using Lutra.Cli.Output;

namespace Lutra.Cli.Commands.Keys;

internal sealed class TxnCommand : ClientCommand
{
    private readonly Option<string[]> compares = new("--if") { Description = "A compare, such as: value name = otter, version lock = 0, exists a, missing a. All must succeed" };
    private readonly Option<string[]> then = new("--then") { Description = "An operation to run if all compares succeed: put name otter, get name, del name, keys prefix" };
    private readonly Option<string[]> otherwise = new("--else") { Description = "An operation to run if a compare fails" };
    private readonly BeyondFolderOption beyondFolder = new();

    public TxnCommand()
        : base("txn", "Runs an atomic transaction with compares, reads and writes")
    {
        Add(compares);
        Add(then);
        Add(otherwise);
        Add(beyondFolder);
    }

    protected override async Task<ExitCode> RunAsync(ILutraClient client, ParseResult parsed, ResultWriter writer, CancellationToken cancellationToken)
    {
        var transaction = new TransactionOperation(
            [.. (parsed.GetValue(compares) ?? []).Select(TransactionParser.Compare)],
            [.. (parsed.GetValue(then) ?? []).Select(TransactionParser.Operation)],
            [.. (parsed.GetValue(otherwise) ?? []).Select(TransactionParser.Operation)]);
        if (!parsed.GetValue(beyondFolder))
            TransactionParser.RequireFolders(transaction);
        var done = await client.TransactAsync(transaction, default, cancellationToken);
        if (writer.IsJson)
        {
            ResultWriter.Json(new JsonObject
            {
                ["succeeded"] = done.Succeeded,
                ["revision"] = done.Revision.Value,
                ["results"] = new JsonArray([.. done.Results.Select(Json)]),
            });
        }
        else
        {
            Console.Out.WriteLine(done.Succeeded ? "then" : "else");
            foreach (var result in done.Results)
                Write(result);
        }

        return done.Succeeded ? ExitCode.Ok : ExitCode.CompareFailed;
    }

    private static JsonObject Json(OperationResult result) => result switch
    {
        PutResult => new JsonObject { ["put"] = true },
        DeleteResult deleted => new JsonObject { ["deleted"] = deleted.Deleted },
        RangeResult found => new JsonObject { ["found"] = new JsonArray([.. found.KeyValues.Select(each => ResultWriter.Json(each))]), ["count"] = found.Count },
        TransactionResult inner => new JsonObject { ["succeeded"] = inner.Succeeded, ["results"] = new JsonArray([.. inner.Results.Select(Json)]) },
        _ => throw new System.Diagnostics.UnreachableException($"Unexpected value: {result}"),
    };

    private static void Write(OperationResult result)
    {
        switch (result)
        {
            case PutResult:
                Console.Out.WriteLine("OK");
                break;
            case DeleteResult deleted:
                Console.Out.WriteLine(deleted.Deleted);
                break;
            case RangeResult found:
                foreach (var each in found.KeyValues)
                    Console.Out.WriteLine($"{ResultWriter.Text(each.Key.Span)}\t{ResultWriter.Text(each.Value.Span)}");
                break;
        }
    }
}
