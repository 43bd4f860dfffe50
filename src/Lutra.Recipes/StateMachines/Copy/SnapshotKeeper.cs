using Lutra.Recipes.StateMachines.Json;
using Lutra.Recipes.StateMachines.Log;

namespace Lutra.Recipes.StateMachines.Copy;

/// <summary>
/// Every copy serializes its state where the log asks for a snapshot. The process that asked stores its image, and the others compare
/// theirs with it. Only the follower's loop calls this class.
/// </summary>
internal sealed class SnapshotKeeper(StoredMachine stored, StateJson json, CopyStatus status)
{
    /// <summary>Commands and reads wait while the state is serialized, which takes about a second at this size.</summary>
    private const int StateBytesLimit = 100_000_000;

    /// <summary>An image is kept to say where a snapshot differs. For a larger one, that is not worth the memory.</summary>
    private const int KeptBytesMax = 10_000_000;

    // The first request after a head usually becomes the next head. If its writer has died, the latest does.
    private Taken? first;
    private Taken? latest;

    /// <summary>This process's latest attempt to store a snapshot: the snapshot's version, or 0 if it was not stored.</summary>
    public Task<int> Saving { get; private set; } = Task.FromResult(0);

    public Task CreateAsync(int version, CancellationToken cancellationToken)
    {
        var head = new SnapshotHead(Generation: 1, Position: 1, Revision: 0, version);
        var state = json.NewState();
        return SaveAsync(head, replaces: default, json.Save(state), json.Sample(state), cancellationToken);
    }

    /// <param name="own">The batch that asked for the snapshot; null if another process did.</param>
    public void Take(MachineCopy copy, LogCursor at, Batch? own, CancellationToken ending)
    {
        try
        {
            var image = json.Save(copy.State);
            latest = new(at.Position, JsonFingerprint.Of(image), image.Length <= KeptBytesMax ? image : null);
            first ??= latest;
            var head = new SnapshotHead(at.Head.Generation + 1, at.Position, at.Revision.Value, copy.Version);
            if (own is not null && Saving.IsCompleted)
            {
                WarnOfExceptions(copy, at);
                var sample = json.Sample(copy.State);
                Saving = Task.Run(() => TrySaveAsync(head, at, image, sample, ending), CancellationToken.None);
            }
        }
        catch (StateMachineException failure)
        {
            WarnOfGrowth(failure);
            if (own is not null)
                Saving = Task.FromException<int>(failure);
        }
    }

    /// <summary>Compares this copy with the snapshot that the head now describes.</summary>
    /// <returns>Where they differ; null if they do not, or if this copy has no image of that position.</returns>
    public async Task<string?> CompareAsync(LogCursor at, CancellationToken cancellationToken)
    {
        var own = ImageFor(at.Head);
        Forget();
        if (own is null || own.Fingerprint == at.Head.Fingerprint)
            return null;

        // During a rollout, the writer's types may have other properties than these.
        if (await stored.ReadSnapshotAsync(at, cancellationToken).ConfigureAwait(false) is not { } content)
            return null;
        var theirs = json.FingerprintOf(json.Load(content));
        status.NoteDropped(json.FindDropped(content));
        if (theirs == own.Fingerprint)
            return null;
        return own.Image is null ? "The state differs" : JsonFingerprint.Difference(json.Reload(own.Image), json.Reload(content));
    }

    public void Forget() => (first, latest) = (null, null);

    public bool HasImageFor(SnapshotHead head) => ImageFor(head) is not null;

    private Taken? ImageFor(SnapshotHead head) => Array.Find([first, latest], taken => taken?.Position == head.Position);

    private void WarnOfExceptions(MachineCopy copy, LogCursor at)
    {
        // The batch that enables a version would stop the earlier code.
        var revert = stored.RevertBefore(copy.Version > at.Head.Version ? at.Revision : at.Revision.Next);
        var advice = $"If its code is wrong, deploy correct code, and then use {revert}";
        if (status.Seniority.Doubt is { } doubt)
            status.Warn($"stores a snapshot although it is in doubt. {advice}", doubt.Describe());
        else if (copy.Exceptions.Unconfirmed?.Describe("and its submitter has not confirmed that it did so for the caller") is { } cause)
            status.Note($"stores a snapshot. {cause.Message} {advice}", losesState: true);
    }

    private async Task<int> TrySaveAsync(SnapshotHead head, LogCursor at, byte[] image, StateSample? sample, CancellationToken ending)
    {
        try
        {
            if (image.Length > StateBytesLimit)
                status.Warn("is too large", new StateMachineException($"Its JSON has {image.Length} bytes; the limit is 100 MB."));
            return await SaveAsync(head, at.HeadRevision, image, sample, ending).ConfigureAwait(false) ? head.Version : 0;
        }
        catch (Exception failure) when (failure is OperationCanceledException or LutraException { IsOutage: true })
        {
            // The log will ask for another.
            return 0;
        }
        catch (Exception failure)
        {
            WarnOfGrowth(failure);
            throw;
        }
    }

    // A snapshot replaces the log, so one that cannot be loaded would lose the state.
    private Task<bool> SaveAsync(
        SnapshotHead head, Revision replaces, byte[] image, StateSample? sample, CancellationToken cancellationToken)
    {
        head = head with { StateBytes = image.Length, Fingerprint = JsonFingerprint.Of(image) };
        foreach (var loss in json.Verify(image, head.Fingerprint) is { } loaded && sample is not null ? sample.LossesIn(loaded) : [])
            status.Note($"will behave differently after a restart. {loss}", losesState: true);
        return stored.SaveAsync(head, replaces, image, cancellationToken);
    }

    private void WarnOfGrowth(Exception cause) => status.Warn("cannot store a snapshot, so its log keeps growing", cause);

    private sealed record Taken(long Position, string Fingerprint, byte[]? Image);
}
