using System.Diagnostics;
using Lutra.Standby.Takeover;
using AlarmAction = Lutra.Protocol.Etcd.AlarmRequest.Types.AlarmAction;

namespace Lutra.Standby;

/// <summary>Performs the <see cref="TakeoverStep"/>s that need no session.</summary>
internal static class SourceSteps
{
    public static async Task PerformAsync(
        FollowContext context, SourceMember member, IEnumerable<TakeoverStep> steps, CancellationToken stop)
    {
        foreach (var step in steps)
        {
            switch (step)
            {
                case TakeoverStep.Raise raise:
                    await member.CorruptAlarmAsync(AlarmAction.Activate, raise.Fence, stop);
                    break;
                case TakeoverStep.Disarm disarm:
                    await member.CorruptAlarmAsync(AlarmAction.Deactivate, disarm.Fence, stop);
                    break;
                case TakeoverStep.ListAlarms list:
                    list.Alarms = await member.CorruptAlarmAsync(AlarmAction.Get, member: 0, stop);
                    break;
                case TakeoverStep.TryWrite write:
                    write.IsRefused = await member.IsFrozenAsync(stop);
                    break;
                case TakeoverStep.ReadStatus read:
                    var status = await member.StatusAsync(stop);
                    (read.Cluster, read.Revision) = (status.Header?.ClusterId ?? 0, status.Header?.Revision ?? 0);
                    read.Alarms = SourceStatus.CorruptAlarms(status);
                    break;
                case TakeoverStep.Propose propose:
                    await context.WriteAsync(propose.Command, stop);
                    break;
                case TakeoverStep.Log { IsWarning: true } warning:
                    context.Warn(warning.Line);
                    break;
                case TakeoverStep.Log news:
                    context.Inform(news.Line);
                    break;
                default:
                    throw new UnreachableException($"{step} needs a session.");
            }
        }
    }
}
