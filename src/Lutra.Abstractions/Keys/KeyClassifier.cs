using System.Text;
using System.Text.RegularExpressions;

namespace Lutra.Abstractions.Keys;

internal enum KeyKind
{
    Data,

    /// <summary>The holder or a waiter of a lock or an election.</summary>
    LockEntry,

    StateMachine,
}

/// <summary>
/// Tells data from the keys that locks and state machines order by their revisions, and that therefore cannot be written again.
/// </summary>
internal sealed partial class KeyClassifier
{
    private readonly SortedSet<string> machines = new(StringComparer.Ordinal);

    /// <summary>The prefixes of the state machines that it has seen.</summary>
    public IReadOnlyCollection<string> Machines => machines;

    public static bool IsLockEntry(KeyValue? key) =>
        key is not null && LockKeys.IsEntry(key.Key.Span[(key.Key.Span.LastIndexOf((byte)'/') + 1)..], key.Lease);

    /// <summary>Whether it is the entry or the cooldown of a lock. Either would stop a job if it were revived.</summary>
    public static bool IsOfLock(KeyValue? key) => IsLockEntry(key) || (key is { Lease: not 0 } && IsNameOfCooldown(key.Key.Span));

    public static bool IsNameOfCooldown(ReadOnlySpan<byte> key) => key.EndsWith(".cooldown"u8);

    /// <summary>For a key whose lease is unknown: whether its name and its value are those of a lock's entry or cooldown.</summary>
    public static bool LooksLikeLock(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value) =>
        value.Length <= byte.MaxValue && key.LastIndexOfAny("/."u8) is > 0 and var last
        && LockAndHolder().IsMatch($"{Encoding.UTF8.GetString(key[last..])}={Encoding.UTF8.GetString(value)}");

    /// <summary>Pass keys in their order, because the empty tail of a log is only recognized after its head.</summary>
    public KeyKind KindOf(KeyValue key) =>
        IsLockEntry(key) ? KeyKind.LockEntry : StateMachineKeys.IsPart(key, machines) ? KeyKind.StateMachine : KeyKind.Data;

    // Data has hexadecimal names too, so the value must be that of a holder. Most of Lutra's lease ids have 13 digits.
    [GeneratedRegex(
        """
        \A ( / (?=[0-9]*[a-f]) [1-9a-f] ( [0-9a-f]{10,15} = | [0-9a-f]{12} = [\w.:-]+ )
           | ( / [1-9a-f][0-9a-f]{10,15} | \.cooldown ) = [\w.-]+ : [0-9]+ ) \z
        """,
        RegexOptions.IgnorePatternWhitespace | RegexOptions.ExplicitCapture)]
    private static partial Regex LockAndHolder();
}
