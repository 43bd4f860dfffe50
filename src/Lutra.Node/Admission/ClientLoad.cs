using System.Text;
using Lutra.Abstractions.Text;
using Lutra.Keyspace.Model;
using Lutra.Node.Watches;

namespace Lutra.Node.Admission;

/// <summary>The requests that are counted together. The connections of one host share it, so a client that reconnects is still seen.</summary>
/// <param name="Request">The gRPC method or the REST route.</param>
internal readonly record struct LoadKind(string Host, string? User, string Request, string Prefix)
{
    /// <summary>The host of the sums of clients for which a table or a report has no room.</summary>
    public const string OtherHosts = "others";

    /// <summary>The request of connections that have sent none lately.</summary>
    public const string NoRequest = "connections";

    private const int PrefixBytesMax = 64;
    private const int FoldersMax = 2;

    // A name with this many digits is taken for an id, such as a number or a UUID.
    private const int IdDigits = 3;

    public static KeyRange FirstRangeOf(Operation? operation) => operation switch
    {
        RangeOperation range => range.Range,
        PutOperation put => KeyRange.Single(put.Key),
        DeleteOperation delete => delete.Range,
        TransactionOperation { Compares: [var compare, ..] } => compare.Range,
        TransactionOperation { Then: [var first, ..] } => FirstRangeOf(first),
        _ => default,
    };

    /// <summary>
    /// The first two <see cref="KeyFolders"/> of a key, or a key that is in none. It ends before an id, which would make each request a
    /// kind of its own.
    /// </summary>
    /// <param name="likely">Returned if it is right, to save an allocation.</param>
    public static string PrefixOf(ReadOnlySpan<byte> key, string likely)
    {
        var length = 0;
        for (var folders = 0; folders < FoldersMax && key is not [0]; folders++)
        {
            var next = KeyFolders.NextLength(key, length) is > 0 and var folder ? folder : folders == 0 ? key.Length : length;
            if (next > PrefixBytesMax || IsId(key[length..next]))
                break;
            length = next;
        }
        return Ascii.Equals(key[..length], likely) ? likely : PrintableText.Of(key[..length]);
    }

    private static bool IsId(ReadOnlySpan<byte> name)
    {
        var digits = 0;
        foreach (var letter in name)
            digits += char.IsAsciiDigit((char)letter) ? 1 : 0;
        return digits >= IdDigits || (digits > 0 && digits == name.Trim("/:"u8).Length);
    }
}

internal enum LoadCount
{
    Requests,
    ReservedBytes,
    Slices,
    Throttled,
    Dropped,
    Ticks,
    SentBytes,
    Events,
    Failed,
    Scanned,
}

/// <summary>Counts one kind of requests in the current and the previous interval. Thread-safe.</summary>
internal sealed class ClientLoad(LoadKind kind, string address, TimeProvider time) : IScanAccount
{
    private static readonly int Counts = Enum.GetValues<LoadCount>().Length;

    private long[] current = new long[Counts];
    private long[] previous = new long[Counts];
    private long watches;

    public LoadKind Kind => kind;

    /// <summary>That of its connection, or only the host if there were several.</summary>
    public string Address { get; set; } = address;

    /// <summary>Its open watches.</summary>
    public long Watches => Volatile.Read(ref watches);

    public GrantedLeases Leases { get; } = new();

    public string? LastError { get; private set; }

    public DateTimeOffset LastErrorAt { get; private set; }

    public bool IsIdle => !current.AsSpan().ContainsAnyExcept(0) && Watches == 0 && Leases.Count == 0;

    /// <summary>Set when it leaves the table.</summary>
    public bool IsRetired { get; set; }

    public long this[LoadCount count] => current[(int)count] + previous[(int)count];

    public void Add(LoadCount count, long amount = 1) => Interlocked.Add(ref current[(int)count], amount);

    public void AddWatches(int more) => Interlocked.Add(ref watches, more);

    public void AddScanned(long changes) => Add(LoadCount.Scanned, changes);

    /// <param name="code">Never a message, which could quote the request.</param>
    public void AddFailure(string code)
    {
        (LastError, LastErrorAt) = (code, time.GetUtcNow());
        Add(LoadCount.Failed);
    }

    public void NextInterval() => (previous, current) = (current, new long[Counts]);
}
