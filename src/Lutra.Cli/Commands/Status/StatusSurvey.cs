using System.Collections.Immutable;
using Lutra.Client;

namespace Lutra.Cli.Commands.Status;

/// <summary>Asks the given endpoints for their status, and then the members that they name at their advertised addresses.</summary>
/// <param name="connect">Opens a client for one endpoint.</param>
/// <param name="timeout">How long to wait for each node. Null: only a little longer than for the first that responds.</param>
internal sealed class StatusSurvey(Func<Uri, ILutraClient> connect, TimeSpan? timeout)
{
    // Nodes that are up answer at about the same time. The first answer takes longer, because the program has just started.
    private static readonly TimeSpan FirstPatience = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(1);

    private readonly OrderedDictionary<Uri, Task<Answer>> asked = [];
    private readonly OrderedDictionary<(string? Cluster, string Id), (ClusterMember Member, Uri Endpoint)> members = [];

    /// <summary>A row for each endpoint, and then one for each other member. A node that responds at two addresses has one row.</summary>
    /// <param name="scheme">For endpoints that have none.</param>
    public async Task<StatusRow[]> RunAsync(IReadOnlyList<string> endpoints, string scheme, CancellationToken cancellationToken)
    {
        using var late = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        late.CancelAfter(timeout ?? FirstPatience);
        Uri[] given = [.. endpoints.Select(address => Ask(address, scheme, late.Token)).Distinct()];
        var clusters = new HashSet<string?>();
        var unread = asked.Values.ToList();
        while (unread.Count > 0 && !IsComplete(given, [.. asked.Values.Except(unread).Select(read => read.Result)]))
        {
            var next = await Task.WhenAny(unread);
            unread.Remove(next);
            cancellationToken.ThrowIfCancellationRequested();

            // Behind a published port, an advertised address such as localhost:2379 may belong to another cluster.
            var answer = await next;
            if (answer.Row.Status is not { } status || !(given.Contains(answer.Endpoint) || clusters.Contains(status.Cluster)))
                continue;
            var before = asked.Count;
            foreach (var member in answer.Members.Where(member => member.ClientAddress.Length > 0))
                members.TryAdd((status.Cluster, member.Id), (member, Ask(member.ClientAddress, answer.Endpoint.Scheme, late.Token)));
            unread.AddRange(asked.Values.Skip(before));
            if (clusters.Add(status.Cluster) || asked.Count > before)
                late.CancelAfter(timeout ?? Patience);
        }

        await late.CancelAsync();
        return RowsOf(given, (await Task.WhenAll(asked.Values)).ToDictionary(answer => answer.Endpoint, answer => answer.Row));
    }

    // The advertised address of a member that has responded elsewhere is not worth waiting for.
    private bool IsComplete(Uri[] given, Answer[] answers) =>
        given.All(endpoint => answers.Any(answer => answer.Endpoint == endpoint))
        && members.All(known => answers.Any(answer => answer.Row.IsOf(known.Key.Cluster, known.Value.Member)));

    private StatusRow[] RowsOf(Uri[] given, Dictionary<Uri, StatusRow> answers)
    {
        var rows = given.Select(endpoint => answers[endpoint]).DistinctBy(row => (row.Status?.Node ?? row.Address, row.Status?.Run))
            .ToList();
        foreach (var ((cluster, _), (member, endpoint)) in members)
        {
            var there = answers[endpoint];
            if (rows.Exists(IsMember))
                continue;
            if (answers.Values.FirstOrDefault(IsMember) is { } own)
                rows.Add(own);
            else if (!given.Contains(endpoint) || there.Status is { Cluster: not null })
                rows.Add((IsOfAnother(there) ? Displaced(member) : there) with { Missing = new MissingMember(cluster, member) });

            bool IsMember(StatusRow row) => row.IsOf(cluster, member);

            bool IsOfAnother(StatusRow row) => row.Status?.Cluster is { } other && (other != cluster || rows.Contains(row));
        }

        return [.. rows];
    }

    private static StatusRow Displaced(ClusterMember member) =>
        StatusRow.Failed(member.ClientAddress, $"Node {member.Label} advertises this address, but another node responds there.");

    private Uri Ask(string address, string scheme, CancellationToken late)
    {
        var endpoint = Endpoints.Parse(address, scheme);
        if (!asked.ContainsKey(endpoint))
            asked.Add(endpoint, AskAsync(address, endpoint, late));
        return endpoint;
    }

    private async Task<Answer> AskAsync(string address, Uri endpoint, CancellationToken late)
    {
        try
        {
            await using var client = connect(endpoint);
            var status = await client.StatusAsync(late);
            return new Answer(endpoint, new StatusRow(address, status, null), (await client.MembersAsync(late)).Members);
        }
        catch (LutraException fault)
        {
            return new Answer(endpoint, new StatusRow(address, null, fault), []);
        }
        catch (OperationCanceledException)
        {
            return new Answer(endpoint, StatusRow.Failed(address, $"The request to {address} timed out."), []);
        }
    }

    private sealed record Answer(Uri Endpoint, StatusRow Row, ImmutableArray<ClusterMember> Members);
}
