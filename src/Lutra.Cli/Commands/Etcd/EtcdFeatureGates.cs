using Lutra.Cli.Options;

namespace Lutra.Cli.Commands.Etcd;

/// <summary>Parses <c>--feature-gates=A=true,B=false</c>.</summary>
internal static class EtcdFeatureGates
{
    // What each feature is here. Null: it makes no difference.
    private static readonly Dictionary<string, bool?> gates = new(StringComparer.Ordinal)
    {
        ["CompactHashCheck"] = false,
        ["FastLeaseKeepAlive"] = null,
        ["InitialCorruptCheck"] = null,
        ["LeaseCheckpoint"] = true,
        ["LeaseCheckpointPersist"] = true,
        ["PriorityRequest"] = null,
        ["SetMemberLocalAddr"] = false,
        ["StopGRPCServiceOnDefrag"] = null,
        ["TxnModeWriteWithSharedBuffer"] = null,
        ["AllAlpha"] = false,
        ["AllBeta"] = false,
    };

    public static void Take(EtcdSettings settings, Setting given)
    {
        foreach (var gate in given.Text.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries))
        {
            var parts = gate.Split('=', StringSplitOptions.TrimEntries);
            if (parts.Length != 2 || EtcdFlag.ParseSwitch(parts[1].ToLowerInvariant()) is not { } asked)
                settings.Refuse($"{given.Origin} has \"{gate}\", but must be a list of NAME=true or NAME=false.");
            else if (!gates.TryGetValue(parts[0], out var here))
                settings.Refuse($"{given.Origin} has \"{parts[0]}\", which is not a feature of etcd 3.6 or 3.7.");
            else if (here is { } always && always != asked)
                settings.Note($"{given.Origin} ({gate}) has no effect: it is always {(always ? "true" : "false")}.");
        }
    }
}
