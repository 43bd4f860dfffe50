using System.Runtime.CompilerServices;
using Lutra.Node.Admission;
using Lutra.Node.Api.Host;
using Lutra.Node.Model.Options;
using Lutra.Node.Watches;

namespace Lutra.Node.Api.Calls;

/// <summary>
/// A watch of the embedding program. It has no timeout and no other node to try, so it waits until its node can serve it, and resumes when
/// the node has reopened its directory.
/// </summary>
internal static class EmbeddedWatch
{
    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(100);

    public static async IAsyncEnumerable<WatchBatch> RunAsync(
        NodeLifecycle node, ClientAccount client, WatchOperation watch, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var (from, isPartial, hasBegun) = (watch.From, false, false);
        var wantsProgress = watch.ProgressEvery is not null;
        watch = watch with { ProgressEvery = watch.ProgressEvery ?? WatchTuning.ResumeProgressInterval };
        while (true)
        {
            if (node.Running is { } host)
            {
                var batches = host.Watches
                    .WatchAsync(watch with { From = from }, client, access: null, abort: null, scans: null, cancellationToken)
                    .GetAsyncEnumerator(cancellationToken);
                await using (batches.ConfigureAwait(false))
                {
                    while (await TryMoveNextAsync(batches, isPartial).ConfigureAwait(false))
                    {
                        var batch = batches.Current.Value!.Batch;
                        (from, isPartial) = (new Revision(Math.Max(from.Value, batch.Revision.Next.Value)), batch.IsPartial);
                        if (!hasBegun || wantsProgress || !batch.Events.IsEmpty)
                            yield return batch;
                        hasBegun = true;
                    }
                }
            }

            if (node.IsEnding)
                throw node.StoppedError();
            await Task.Delay(RetryInterval, cancellationToken).ConfigureAwait(false);
        }
    }

    // Resuming inside a revision would repeat its first events.
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    private static async ValueTask<bool> TryMoveNextAsync(IAsyncEnumerator<StrongBox<SharedBatch?>> batches, bool isPartial)
    {
        try
        {
            return await batches.MoveNextAsync().ConfigureAwait(false);
        }
        catch (LutraException failure) when (failure.Error is LutraError.Unavailable or LutraError.Stopped && !isPartial)
        {
            return false;
        }
    }
}
