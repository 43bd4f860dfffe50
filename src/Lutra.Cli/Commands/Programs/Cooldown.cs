using Lutra.Abstractions.Keys;
using Lutra.Abstractions.Operations;
using Lutra.Cli.Input;
using Lutra.Cli.Output;
using Lutra.Recipes.Locks;

namespace Lutra.Cli.Commands.Programs;

/// <summary>
/// An expiring key that says that a lock's command was started recently. It lies outside <c>NAME/</c>, where etcd's clients would wait
/// for it.
/// </summary>
internal sealed class Cooldown(ILutraClient client, string name)
{
    private readonly byte[] key = TextFormat.ToBytes($"{name}.cooldown");
    private long lease;

    /// <summary>Returns whether the lock is cooling down, and says so if it is. A key without a lease would never end.</summary>
    public async Task<bool> ReportAsync(CancellationToken cancellationToken)
    {
        var found = await ExplainDenialAsync(client.RangeAsync(new RangeOperation(KeyRange.Single(key)), default, cancellationToken));
        if (found.KeyValues is not [{ Lease: not 0 } mark])
            return false;
        var holder = KeyKinds.Of(mark) == KeyKind.Lock ? mark.Value[..mark.Value.Span.LastIndexOf((byte)' ')] : mark.Value;
        ErrorOutput.Hint($"The lock {ResultWriter.Text(name)} is cooling down after a run by {ResultWriter.Text(holder.Span)}, "
            + $"until the key {ResultWriter.Text(key)} expires or is deleted.");
        return true;
    }

    /// <summary>Returns false if the lock is cooling down already, or was lost.</summary>
    public async Task<bool> TryBeginAsync(QueueEntry held, TimeSpan time, byte[] value, CancellationToken cancellationToken)
    {
        if (await ReportAsync(cancellationToken))
            return false;
        lease = (await client.GrantLeaseAsync((long)Math.Ceiling(time.TotalSeconds), 0, cancellationToken)).Lease;
        var begin = new TransactionOperation([held.IsHeld], [new PutOperation(key, KeyKinds.CooldownValue(value, lease), lease)], []);
        return (await ExplainDenialAsync(client.TransactAsync(begin, default, cancellationToken))).Succeeded;
    }

    /// <summary>For a command that was not started after all, so that another machine can run it.</summary>
    public ValueTask CancelAsync() => lease == 0 ? default : ExpiringPut.RevokeAsync(client, lease);

    private async Task<T> ExplainDenialAsync<T>(ValueTask<T> request)
    {
        try
        {
            return await request;
        }
        catch (LutraException denied) when (denied.Error == LutraError.Denied)
        {
            var need = $"--cooldown needs permission to read and write the key {ResultWriter.Text(key)}.";
            throw new LutraException(denied.Error, $"{need} {denied.Message}", denied);
        }
    }
}
