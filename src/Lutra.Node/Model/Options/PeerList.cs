using System.Collections.Immutable;
using System.Globalization;

namespace Lutra.Node.Model.Options;

/// <summary>A configured peer: its address, and the id that it must have there (null: any).</summary>
internal sealed record PeerEntry(PeerAddress Address, Label? Label)
{
    public override string ToString() => Label is null ? Address.ToString() : $"{Label}={Address}";
}

/// <summary>The configured peers, in order. This node is part of its own list even if it is not named.</summary>
/// <param name="Entries">All entries, including this node's own.</param>
/// <param name="Own">
/// The entry with this node's id or address; null if there is none, although this node may still answer at one of the addresses.
/// </param>
internal sealed record PeerList(ImmutableArray<PeerEntry> Entries, PeerEntry? Own)
{
    /// <summary>The maximum number of entries: 64 nodes can create a cluster together, and one of them is this node.</summary>
    public const int EntriesMax = 63;

    public static readonly PeerList None = new([], null);

    public bool IsEmpty => Entries.IsEmpty;
}

/// <summary>
/// Parses <c>--peers</c>. Entries are <c>id=host:port</c>, <c>host:port</c>, or an integer id. An id alone means this node's host, at
/// a port that differs from this node's as the ids differ: for node 1 at localhost:3001, the entry 2 means localhost:3002.
/// </summary>
internal sealed class PeerListParser(OptionNames names, Label ownLabel, PeerAddress ownAddress, List<string> errors)
{
    // More errors would only scroll away.
    private const int ErrorsMax = 20;
    // Every part is an entry or an error, so the rest of a longer text need not be split.
    private const int PartsMax = PeerList.EntriesMax + ErrorsMax + 1;

    private readonly string source = names[OptionTable.Peers];
    private readonly string idOption = names[OptionTable.Id];
    private readonly List<PeerEntry> entries = [];

    /// <summary>
    /// Parses a list. Returns null after adding one line per error to <paramref name="errors"/>, with the value and its source.
    /// </summary>
    /// <param name="values">Each may contain several entries, separated by commas and optional blanks.</param>
    public static PeerList? Parse(
        IEnumerable<string> values, OptionNames names, Label ownLabel, PeerAddress ownAddress, List<string> errors)
    {
        var before = errors.Count;
        var parser = new PeerListParser(names, ownLabel, ownAddress, errors);
        foreach (var text in values.SelectMany(value => value.Split(',', PartsMax, StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)))
        {
            if (errors.Count - before < ErrorsMax)
                parser.Add(text);
        }

        if (errors.Count - before == ErrorsMax)
            errors.Add($"{parser.source}: too many errors; the rest was not checked.");
        var own = parser.FindOwn();
        return errors.Count == before ? new PeerList([.. parser.entries], own) : null;
    }

    private void Add(string text)
    {
        if (Entry(text) is not { } entry)
            return;
        if (entry.Label is { } label && entries.Find(other => other.Label == label) is { } sameLabel)
            Wrong(text, $"id {label} is listed twice (also as {sameLabel})");
        else if (entries.Find(other => other.Address == entry.Address) is { } sameAddress)
            Wrong(text, $"address {entry.Address} is listed twice (also as {sameAddress})");
        else if (entries.Count == PeerList.EntriesMax)
            Wrong(text, $"a list can have at most {PeerList.EntriesMax} entries");
        else
            entries.Add(entry);
    }

    private PeerEntry? Entry(string text)
    {
        var equals = text.IndexOf('=', StringComparison.Ordinal);
        if (equals < 0 && text.All(char.IsAsciiDigit))
            return BareId(text);
        if (PeerAddress.TryParse(text[(equals + 1)..], out var fault) is not { } address)
            return Wrong(text, fault!);
        if (equals < 0)
            return new PeerEntry(address, null);
        return Label.TryParse(text[..equals], out fault) is { } label ? new PeerEntry(address, label) : Wrong(text, fault!);
    }

    private PeerEntry? BareId(string text)
    {
        if (Label.TryParse(text, out var fault) is not { } label)
            return Wrong(text, fault!);
        if (ownLabel.Number is not { } ownNumber)
            return Wrong(text, $"an id without an address requires this node's id to be an integer, but it is '{ownLabel}'; write {text}=host:port");
        var port = ownAddress.Port - (Int128)ownNumber + label.Number!.Value;
        if (port < 1 || port > 65_535)
            return Wrong(text, string.Create(CultureInfo.InvariantCulture, $"the derived port {ownAddress.Port} - {ownNumber} + {text} = {port} is out of range; write {text}=host:port"));
        return new PeerEntry(new PeerAddress(ownAddress.Host, (int)port), label);
    }

    private PeerEntry? FindOwn()
    {
        var byLabel = entries.Find(entry => entry.Label == ownLabel);
        var byAddress = entries.Find(entry => entry.Address == ownAddress);
        if (byLabel is not null && byAddress is not null && byLabel != byAddress)
        {
            errors.Add($"{source}: '{byLabel}' has this node's id and '{byAddress}' its address; both must be in one entry "
                + $"({idOption} is {ownLabel}, its address {ownAddress}).");
        }
        else if (byAddress?.Label is { } other && other != ownLabel)
        {
            errors.Add($"{source}: '{byAddress}' has this node's address, but {idOption} is {ownLabel}; "
                + $"use {idOption}={other}, or correct the entry.");
        }

        return byLabel ?? byAddress;
    }

    private PeerEntry? Wrong(string text, string fault)
    {
        errors.Add($"{source}: '{text}': {fault}.");
        return null;
    }
}
