using Lutra.Node.Backup.Format;
using Lutra.Node.Model.Options;

namespace Lutra.Node.Backup.Reading;

/// <summary>Which point to restore: by at most one of time, revision and log index, otherwise the newest.</summary>
internal sealed record RestoreRequest
{
    /// <summary>The id of a timeline, or its beginning. Null: the only one that can be meant.</summary>
    public string? Timeline { get; init; }

    public DateTimeOffset? Time { get; init; }

    public long? Revision { get; init; }

    public long? Index { get; init; }

    public bool IsForNewest => (Time, Revision, Index) is (null, null, null);

    /// <exception cref="ArgumentException">It does not select one point.</exception>
    public void Validate(OptionNames names)
    {
        var (revision, index) = (names[OptionTable.RestoreRevision], names[OptionTable.RestoreIndex]);
        if (new object?[] { Time, Revision, Index }.Count(given => given is not null) > 1)
            throw new ArgumentException($"Use only one of {names[OptionTable.RestoreTime]}, {revision} and {index}.");
        if ((Revision ?? Index) < 1)
            throw new ArgumentException($"{(Index is null ? revision : index)} must be at least 1.");
    }

    public override string ToString() =>
        Time is { } time ? BackupPoint.Format(time) : Revision is not null ? $"Revision {Revision}" : Index is not null ? $"Log index {Index}" : "The newest point";
}
