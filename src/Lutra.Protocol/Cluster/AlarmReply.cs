namespace Lutra.Protocol.Cluster;

/// <summary>A raised alarm.</summary>
/// <param name="MemberId">In hexadecimal.</param>
/// <param name="Alarm">One of <see cref="AlarmNames"/>.</param>
internal sealed record AlarmReply(string MemberId, string Alarm);

/// <summary>etcd's names of alarms.</summary>
internal static class AlarmNames
{
    public const string NoSpace = "NOSPACE";
    public const string Corrupt = "CORRUPT";
}
