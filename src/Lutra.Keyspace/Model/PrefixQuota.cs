using System.Text;

namespace Lutra.Keyspace.Model;

/// <summary>A limit for the live bytes under a prefix. The leader enforces it, so applying a write never depends on it.</summary>
internal sealed record PrefixQuota(string Prefix, long Bytes)
{
    public KeyRange Range => KeyRange.Prefix(Encoding.UTF8.GetBytes(Prefix));

    /// <summary>Null if the quota is valid.</summary>
    public static Refusal? Check(PrefixQuota quota)
    {
        if (!AccountRules.IsName(quota.Prefix))
            return AccountRules.Invalid($"The prefix of a quota must be text of 1 to {KeyspaceLimits.AuthNameBytesMax} bytes.");
        return quota.Bytes > 0 ? null : AccountRules.Invalid($"The quota of {quota.Prefix} must be at least 1 byte.");
    }
}
