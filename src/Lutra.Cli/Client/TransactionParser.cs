using System.Globalization;
using Lutra.Cli.Input;

namespace Lutra.Cli.Client;

/// <summary>
/// Parses the compares of <c>lutra txn</c> (<c>value name = otter</c>, <c>version lock = 0</c>, <c>revision a &lt; 7</c>, <c>exists a</c>,
/// <c>missing a</c>) and its operations (<c>put a b</c>, <c>get a</c>, <c>del a</c>, <c>keys prefix</c>).
/// </summary>
internal static class TransactionParser
{
    public static Compare Compare(string text)
    {
        var words = WordSplitter.Split(text);
        return words switch
        {
            ["exists", var key] => new Compare(Single(key), CompareTarget.Version, CompareResult.Greater),
            ["missing", var key] => new Compare(Single(key), CompareTarget.Version, CompareResult.Equal),
            ["value", var key, var relation, var value] => new Compare(Single(key), CompareTarget.Value, Relation(relation, text), Value: Bytes(value)),
            [var target, var key, var relation, var number] => new Compare(Single(key), Target(target, text), Relation(relation, text), Number(number, text)),
            _ => throw Fault(text, "expected a compare such as: value name = otter, version lock = 0, revision a < 7, created a = 7, exists a, missing a"),
        };
    }

    public static Operation Operation(string text) => WordSplitter.Split(text) switch
    {
        ["put", var key, var value] => new PutOperation(Bytes(key), Bytes(value)),
        ["get", var key] => new RangeOperation(Single(key)),
        ["del" or "delete", var key] => new DeleteOperation(Single(key)),
        ["keys", var prefix] => new RangeOperation(KeyRange.Prefix(Bytes(prefix)), KeysOnly: true),
        ["del-prefix", ""] => throw Fault(text, "the prefix is empty. To delete all keys, use del-all"),
        ["del-prefix", var prefix] => new DeleteOperation(KeyRange.Prefix(Bytes(prefix))),
        ["del-all"] => new DeleteOperation(KeyRange.All),
        _ => throw Fault(text, "expected an operation such as: put name otter, get name, del name, keys prefix, del-prefix prefix"),
    };

    /// <summary>Refuses a <c>del-prefix</c> that lacks the slash of a folder, as <c>lutra del</c> does.</summary>
    public static void RequireFolders(TransactionOperation transaction)
    {
        foreach (var delete in transaction.Then.Concat(transaction.Else).OfType<DeleteOperation>().Where(each => !each.Range.IsSingleKey))
            BeyondFolderOption.RequireFolder(TextFormat.Utf8.GetString(delete.Range.From.Span));
    }

    private static CompareTarget Target(string word, string text) => word switch
    {
        "version" => CompareTarget.Version,
        "revision" => CompareTarget.ModRevision,
        "created" => CompareTarget.CreateRevision,
        "lease" => CompareTarget.Lease,
        _ => throw Fault(text, "it must begin with one of: value, version, revision, created, lease, exists, missing"),
    };

    private static CompareResult Relation(string word, string text) => word switch
    {
        "=" or "==" => CompareResult.Equal,
        "!=" => CompareResult.NotEqual,
        ">" => CompareResult.Greater,
        "<" => CompareResult.Less,
        _ => throw Fault(text, "the operator must be one of: = != < >"),
    };

    private static long Number(string word, string text) =>
        long.TryParse(word, CultureInfo.InvariantCulture, out var number) ? number : throw Fault(text, $"\"{word}\" is not an integer");

    private static KeyRange Single(string key) => KeyRange.Single(Bytes(key));

    private static byte[] Bytes(string text) => TextFormat.ToBytes(text);

    private static LutraException Fault(string text, string rule) =>
        new(LutraError.InvalidArgument, $"\"{text}\" is invalid: {rule}.");
}
