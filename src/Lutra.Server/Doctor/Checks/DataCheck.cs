using Lutra.Protocol.Cluster;
using Lutra.Protocol.Operators;

namespace Lutra.Server.Doctor.Checks;

/// <summary>Finds data that is being repaired or differs between members, and alarms.</summary>
internal static class DataCheck
{
    public static IEnumerable<Finding> Of(ClusterView cluster)
    {
        foreach (var node in cluster.Reports.Where(node => node.TableDamage is not null))
        {
            yield return new Finding(
                "corrupt_table", node.Name, FindingLevel.Problem, $"Node {node.Name} has corrupt data, and no other member has a copy.",
                $"{node.TableDamage}. Requests that need these data fail. Check the disk. Restore a backup, or stop the node and run "
                + "'lutra recover', which keeps what is readable.")
            {
                Over = $"Node {node.Name} has no corrupt data any more.",
            };
        }

        foreach (var node in cluster.Reports.Where(node => node.LogDamage is not null))
        {
            yield return new Finding(
                "corrupt_log", node.Name, FindingLevel.Warning, $"A part of the log of node {node.Name} is corrupt.",
                $"{node.LogDamage}. The node drops it once its tables contain the entries; do not restart it before. Check the disk.")
            {
                Over = $"Node {node.Name} has dropped the corrupt part of its log.",
            };
        }

        foreach (var node in cluster.Reports.DefaultIfEmpty(cluster.Own).Where(node => node.Repairing))
        {
            yield return new Finding(
                "repairing", node.Name, FindingLevel.Warning, $"Node {node.Name} is replacing its data with a copy from another member.",
                $"{node.Health} The repair is automatic. Check the disk and the memory of its machine.")
            {
                Over = $"Node {node.Name} has repaired its data.",
            };
        }

        if (cluster.Leader is { Different: [_, ..] different })
        {
            yield return new Finding(
                "data_differs", null, FindingLevel.Problem,
                $"The data of nodes {string.Join(", ", different)} differs, and no majority agrees on one copy.",
                "Compare the copies with 'lutra get --local', make a correct node the leader with 'lutra leader transfer', "
                + "and replace the others with 'lutra member replace'.")
            {
                Over = "The data of all members is consistent again.",
            };
        }

        // Nodes repair themselves and never raise an alarm, so an alarm is no evidence against a member.
        foreach (var alarm in cluster.Own.Alarms)
        {
            if (FollowCheck.OfAlarm(cluster, alarm) is { } replaced)
            {
                yield return replaced;
                continue;
            }

            var member = cluster.Members.FirstOrDefault(one => one.Member.Id == alarm.Member);
            var where = member is null ? "" : $" for node {member.Name}";
            var subject = member is null ? alarm.Kind : $"{member.Name}/{alarm.Kind}";
            var refused = alarm.Kind == AlarmNames.Corrupt ? "Writes are refused" : "Writes that need space are refused";
            yield return new Finding(
                "alarm", subject, FindingLevel.Problem, $"The alarm {alarm.Kind} is active{where}.",
                $"{refused} until it is cleared. A client has raised it, or it came with restored data. Find out why, then clear it:",
                "lutra alarm clear")
            {
                Over = $"The alarm {alarm.Kind} is cleared{where}.",
            };
        }
    }
}
