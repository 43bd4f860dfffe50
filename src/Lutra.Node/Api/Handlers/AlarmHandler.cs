using Lutra.Keyspace.Alarms;
using Lutra.Keyspace.Commands;
using Lutra.Keyspace.Model;
using Lutra.Node.Replica.Loop;

namespace Lutra.Node.Api.Handlers;

/// <summary>Raises and clears alarms for this process.</summary>
internal sealed class AlarmHandler(NodeLoop loop, WriteHandler writes)
{
    public AlarmState State => loop.Replica?.Keyspace.Alarms ?? AlarmState.None;

    /// <summary>True if the alarm is raised now, or was cleared by this call.</summary>
    public async ValueTask<bool> ChangeAsync(Alarm alarm, bool raises, Caller caller, CancellationToken cancellationToken)
    {
        await writes.WaitForFeatureLevelAsync(KeyspaceLimits.AlarmFeatureLevel, cancellationToken).ConfigureAwait(false);
        return ((AlarmResult)await writes.Write(new AlarmCommand(alarm, raises), default, caller).AsTask().WaitAsync(cancellationToken).ConfigureAwait(false)).Exists;
    }
}
