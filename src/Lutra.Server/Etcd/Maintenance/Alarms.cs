using System.Globalization;
using Google.Protobuf;
using Lutra.Protocol.Etcd;
using Lutra.Server.Calls;
using Lutra.Server.Etcd.Grpc;
using Action = Lutra.Protocol.Etcd.AlarmRequest.Types.AlarmAction;
using V3 = Lutra.Protocol.Etcd;

namespace Lutra.Server.Etcd.Maintenance;

/// <summary>
/// <c>Maintenance/Alarm</c>. Raised alarms hold for the whole cluster until they are cleared. In addition a member whose disk is full
/// reports NOSPACE for itself; that alarm follows the disk and cannot be cleared.
/// </summary>
internal static class Alarms
{
    public static async ValueTask<IMessage> AnswerAsync(EtcdCall call, V3.AlarmRequest request)
    {
        var reply = new V3.AlarmResponse();
        switch (request.Action)
        {
            case Action.Get:
                // Wait until this node has applied alarms that were raised at other members.
                await call.Node.UpToDateAsync(call.Cancellation);
                foreach (var alarm in Of(call, await call.Node.StatusAsync(call.Cancellation)))
                {
                    if (request.Alarm == V3.AlarmType.None || (int)request.Alarm == (int)alarm.Kind)
                        reply.Alarms.Add(ToMessage(alarm));
                }

                break;
            case Action.Activate or Action.Deactivate:
                call.Node.CheckRoot();
                if (await ChangeAsync(call, request) is { } touched)
                    reply.Alarms.Add(ToMessage(touched));
                break;
            default:
                throw new GrpcException(GrpcStatusCode.InvalidArgument, $"lutra: unknown alarm action {(int)request.Action}");
        }

        reply.Header = call.Header().ToMessage();
        return reply;
    }

    /// <summary>The raised alarms, and this member's own for a full disk.</summary>
    public static IEnumerable<Alarm> Of(EtcdCall call, NodeStatus status)
    {
        var own = new Alarm(call.Standing.Member, AlarmKind.NoSpace);
        return status.OutOfSpace && !status.Alarms.Contains(own) ? status.Alarms.Prepend(own) : status.Alarms;
    }

    /// <summary>Formats an alarm like etcd's status does: protobuf text, without a zero member id.</summary>
    public static string ToText(Alarm alarm)
    {
        var member = alarm.Member == 0 ? "" : $"memberID:{alarm.Member.ToString(CultureInfo.InvariantCulture)} ";
        return $"{member}alarm:{AlarmKindNames.Of(alarm.Kind)} ";
    }

    // Raising no alarm, or clearing one that is not raised, changes nothing.
    private static async ValueTask<Alarm?> ChangeAsync(EtcdCall call, V3.AlarmRequest request)
    {
        var raises = request.Action == Action.Activate;
        if (request.Alarm == V3.AlarmType.None)
            return null;
        if (request.Alarm is not (V3.AlarmType.Nospace or V3.AlarmType.Corrupt))
            return raises ? throw new GrpcException(GrpcStatusCode.InvalidArgument, $"lutra: unknown alarm {(int)request.Alarm}") : null;
        var alarm = new Alarm(request.MemberID, (AlarmKind)request.Alarm);
        return await call.Node.ChangeAlarmAsync(alarm, raises, call.Cancellation) ? alarm : null;
    }

    private static V3.AlarmMember ToMessage(Alarm alarm) => new() { MemberID = alarm.Member, Alarm = (V3.AlarmType)alarm.Kind };
}
