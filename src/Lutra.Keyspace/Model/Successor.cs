namespace Lutra.Keyspace.Model;

/// <summary>How a Lutra cluster recognises that its standby has frozen it: by the form of <see cref="FollowState.Fence"/>.</summary>
internal static class Successor
{
    // One random member id in two million has this form, and Lutra's members raise no alarms.
    private const uint TakeoversMax = 4096;

    public static string NameOf(ulong fence) => $"{fence >> 32:x8}";

    /// <summary>The standby that has raised the alarm; null for any other alarm.</summary>
    public static string? Of(Alarm alarm) =>
        alarm.Kind == AlarmKind.Corrupt && alarm.Member >> 32 is > 0 and < int.MaxValue && (uint)alarm.Member is > 0 and <= TakeoversMax
            ? NameOf(alarm.Member)
            : null;
}
