namespace Lutra.Node.Backup;

/// <summary>A piece of damage. Acknowledgements store its code and subject, so those must never change; the message may.</summary>
/// <param name="Subject">The location of an object.</param>
internal sealed record BackupFinding(string Code, string Subject, string Message)
{
    public const string Missing = "missing";
    public const string Corrupt = "corrupt";

    /// <summary>Replaying the log does not lead to the state of this base copy.</summary>
    public const string Mismatch = "mismatch";

    /// <summary>The newest point cannot be restored while this is the newest base copy.</summary>
    public const string Unrestorable = "unrestorable";

    public string Id => $"{Code} {Subject}";
}
