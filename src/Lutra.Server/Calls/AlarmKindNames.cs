using System.Diagnostics;
using Lutra.Protocol.Cluster;

namespace Lutra.Server.Calls;

/// <summary>The names of alarms in REST and etcd's API.</summary>
internal static class AlarmKindNames
{
    public static string Of(AlarmKind kind) => kind switch
    {
        AlarmKind.NoSpace => AlarmNames.NoSpace,
        AlarmKind.Corrupt => AlarmNames.Corrupt,
        _ => throw new UnreachableException($"Unexpected value: alarm {kind}"),
    };
}
