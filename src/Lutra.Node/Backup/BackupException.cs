namespace Lutra.Node.Backup;

/// <summary>The backup cannot do what was asked. The message says why, and what can be done instead.</summary>
internal class BackupException(string message, Exception? inner = null) : IOException(message, inner)
{
    /// <summary>The damage that the message reports.</summary>
    public IReadOnlyList<BackupFinding> Findings { get; init; } = [];
}

/// <summary>An object of the backup is missing or is not what was written.</summary>
internal sealed class BackupDamageException : BackupException
{
    public BackupDamageException(BackupFinding finding, Exception? inner = null)
        : base(finding.Message, inner) => Findings = [finding];

    public BackupFinding Finding => Findings[0];

    public BackupDamageException WithAdvice(string advice) => new(Finding with { Message = $"{Message} {advice}" }, this);
}

/// <summary>
/// The destination failed to list or return objects. That says nothing about the objects, and a later attempt may succeed, so this is not
/// a <see cref="BackupException"/>.
/// </summary>
internal sealed class BackupUnreadableException(string message, Exception inner) : IOException(message, inner);
