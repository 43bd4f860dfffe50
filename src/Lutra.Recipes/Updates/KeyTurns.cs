using System.Text;

namespace Lutra.Recipes.Updates;

/// <summary>Lets the updates of a key in one process run one after another, in the order of their arrival. Thread-safe.</summary>
/// <remarks>Turns only prevent wasted attempts. The compare makes an update atomic, so a turn may be passed on at any time.</remarks>
internal sealed class KeyTurns
{
    private readonly Dictionary<string, Turn> newest = [];

    /// <summary>Waits for the key's earlier turns. The caller must pass the result on.</summary>
    public async ValueTask<Turn> TakeAsync(ReadOnlyMemory<byte> key, CancellationToken cancellationToken)
    {
        // Latin-1 maps any bytes to a string.
        var name = Encoding.Latin1.GetString(key.Span);
        var turn = new Turn(this, name);
        Turn? earlier;
        lock (newest)
            (earlier, newest[name]) = (newest.GetValueOrDefault(name), turn);
        if (earlier is not null)
            await turn.FollowAsync(earlier, cancellationToken).ConfigureAwait(false);
        return turn;
    }

    internal sealed class Turn(KeyTurns turns, string name)
    {
        // The result says whether all waiting updates may begin.
        private readonly TaskCompletionSource<bool> passed = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public bool IsPassed => passed.Task.IsCompleted;

        /// <summary>Lets the next update of the key begin, or all that wait. Further calls do nothing.</summary>
        public void Pass(bool toAll = false)
        {
            lock (turns.newest)
            {
                if (turns.newest.GetValueOrDefault(name) == this)
                    turns.newest.Remove(name);
            }

            passed.TrySetResult(toAll);
        }

        public async Task PassAfterAsync(TimeSpan pause)
        {
            await Task.Delay(pause).ConfigureAwait(false);
            Pass();
        }

        public async Task FollowAsync(Turn earlier, CancellationToken cancellationToken)
        {
            try
            {
                if (await earlier.passed.Task.WaitAsync(cancellationToken).ConfigureAwait(false))
                    Pass(toAll: true);
            }
            catch (OperationCanceledException)
            {
                _ = PassWithAsync(earlier);
                throw;
            }
        }

        private async Task PassWithAsync(Turn earlier) => Pass(await earlier.passed.Task.ConfigureAwait(false));
    }
}
