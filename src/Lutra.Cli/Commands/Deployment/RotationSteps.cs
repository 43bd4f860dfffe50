using Lutra.Abstractions.Text;
using Lutra.Cli.Commands.Certificates;
using Lutra.Node.Model.Options;

namespace Lutra.Cli.Commands.Deployment;

/// <summary>The output of <c>lutra init --rotate</c>: what the operator does before the next round.</summary>
internal static class RotationSteps
{
    public static IEnumerable<string> After(RotationRound round, ClusterFolder cluster, bool setsPassword)
    {
        var peers = cluster.Machines.SelectMany(machine => machine.Settings[OptionTable.Peers]?.Split(',') ?? []).Distinct();
        foreach (var peer in peers.Where(peer => round == RotationRound.Begin && !cluster.Machines.Exists(each => Lists(peer, each))))
            yield return $"The peer {peer} has no files here. If it is still a member, add them and repeat this round, or it is cut off.";
        foreach (var note in cluster.Issuer.Notes())
            yield return note;
        if (setsPassword)
        {
            yield return "First give root its new password, unless you have done so:";
            yield return $"  . {Quoted("env")}";
            yield return $"  LUTRA_USER=\"root:$(cat {Quoted(Rotation.OldPassword)})\" lutra user passwd root "
                + $"< {Quoted(ClusterFolder.Password)}";
        }

        yield return $"Round {(int)round + 1} of 3. Copy the credentials to every machine. The nodes load them without a restart:";
        foreach (var machine in cluster.Machines)
            yield return $"  {NextSteps.CopyOf(cluster, machine, MachineSettings.Credentials)}";

        var trusted = cluster.Issuer.Authorities.TrustedByClients;
        var folder = Quoted();
        switch (round)
        {
            case RotationRound.Begin:
                yield return $"Give {trusted} to every client. One that does not have it fails after the next round:";
                yield return $"  lutra init {Rotation.Flag} switch --dir {folder}";
                break;
            case RotationRound.Switch:
                yield return $"Give clients that have a certificate a new one, from 'lutra cert init --dir {folder} --client NAME'.";
                yield return "Wait 10 seconds, so that the nodes reconnect. Go on once 'lutra doctor' finds no certificate of the old CA:";
                yield return $"  lutra init {Rotation.Flag} finish --dir {folder}";
                break;
            default:
                yield return "Then check the cluster:";
                yield return $"  . {Quoted("env")}";
                yield return "  lutra doctor";
                yield return $"Give {trusted} to every client again, so that none trusts the old CA.";
                yield return $"For what remains to be done after a leak, see {Manual.ReplacingAll}";
                break;
        }

        string Quoted(params ReadOnlySpan<string> names) => ShellWord.QuoteIfNeeded(cluster.In(names));
    }

    private static bool Lists(string peer, Machine machine) => peer.Split('=')[0].Trim() == machine.Id;
}
