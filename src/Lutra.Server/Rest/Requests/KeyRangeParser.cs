using System.Text;
using Lutra.Protocol.Transactions;
using Lutra.Server.Calls.Errors;

namespace Lutra.Server.Rest.Requests;

/// <summary>Builds a range from the three ways to name one: a key, a prefix, or <c>from</c> and <c>to</c>.</summary>
internal static class KeyRangeParser
{
    /// <summary>Returns null if nothing was given. Refuses a mix of the three, an empty key, and keys above the size limit.</summary>
    public static KeyRange? Of(QueryParameters query) => Of(
        query.Bytes("key", "key_base64"), query.Bytes("prefix", "prefix_base64"), query.Bytes("from", "from_base64"),
        query.Bytes("to", "to_base64"));

    /// <inheritdoc cref="Of(QueryParameters)"/>
    public static KeyRange? Of(RangeBody body) => Of(
        Bytes(body.Key, body.KeyBase64, "key"), Bytes(body.Prefix, body.PrefixBase64, "prefix"), Bytes(body.From, body.FromBase64, "from"),
        Bytes(body.To, body.ToBase64, "to"));

    /// <summary>A member of a JSON body that is given as text or as base64; null if it is absent.</summary>
    public static byte[]? Bytes(string? text, byte[]? base64, string name)
    {
        if (text is not null && base64 is not null)
            throw new RefusedException(Problem.Malformed($"Give '{name}' or '{name}_base64', not both."));
        return text is null ? base64 : Encoding.UTF8.GetBytes(text);
    }

    private static KeyRange? Of(byte[]? key, byte[]? prefix, byte[]? from, byte[]? to)
    {
        var isRange = from is not null || to is not null;
        var ways = (key is null ? 0 : 1) + (prefix is null ? 0 : 1) + (isRange ? 1 : 0);
        if (ways == 0)
            return null;
        if (ways > 1)
            throw new RefusedException(Problem.Malformed("Specify only one of: a key, a prefix, 'from' and 'to'."));
        CheckSizes(key, prefix, from, to);
        if (key is not null)
            return key.Length > 0 ? KeyRange.Single(key) : throw new RefusedException(Problem.KeyRequired);
        if (prefix is not null)
            return KeyRange.Prefix(prefix);
        if (to is { Length: 0 })
            throw new RefusedException(Problem.Malformed("'to' is empty, so no key can match. Omit it to read to the end."));
        return new KeyRange(from ?? [], to ?? []);
    }

    // A bound may be one byte longer than a key: the successor of the longest key is that key with a zero byte appended.
    private static void CheckSizes(byte[]? key, byte[]? prefix, byte[]? from, byte[]? to)
    {
        RestCall.CheckKeySize(key?.Length ?? 0);
        RestCall.CheckKeySize(prefix?.Length ?? 0);
        RestCall.CheckKeySize((from?.Length ?? 0) - 1);
        RestCall.CheckKeySize((to?.Length ?? 0) - 1);
    }
}
