using System.Collections.Immutable;
using System.Text;

namespace Lutra.Acceptance.Etcd.Following;

/// <summary>Seeded transactions, deletions, leases and compactions. A write may fail, because the store may be down.</summary>
/// <param name="leasesExpire">Whether some leases expire during the test, so that the store still changes after the last write.</param>
internal sealed class RandomWrites(ILutraClient client, int seed, bool leasesExpire = true)
{
    private readonly Random random = new(seed);
    private readonly List<long> leases = [];
    private long revision = 1;
    private long lastLease = seed * 1_000_000L;

    public async Task RunAsync(int steps)
    {
        for (var step = 0; step < steps; step++)
        {
            try
            {
                await StepAsync();
            }
            catch (LutraException)
            {
                // The lease has expired, the revision is compacted, or the member was killed.
            }
        }
    }

    private async Task StepAsync()
    {
        switch (random.Next(40))
        {
            case 0:
                await client.CompactAsync(new Revision(Math.Max(2, revision - random.Next(20))));
                break;
            case 1 or 2:
                leases.Add(++lastLease);
                await client.GrantLeaseAsync(random.Next(3) == 0 && leasesExpire ? 2 : 3600 + random.Next(100), lastLease);
                break;
            case 3 when leases.Count > 0:
                await client.RevokeLeaseAsync(leases[random.Next(leases.Count)]);
                break;
            case 4:
                await client.DeletePrefixAsync($"key/{random.Next(10)}");
                break;
            default:
                // etcd refuses a transaction that names a key twice.
                var keys = Enumerable.Range(0, 1 + random.Next(5)).Select(_ => random.Next(100)).Distinct().ToArray();
                ImmutableArray<Operation> operations = [.. keys.Select(Change)];
                revision = (await client.TransactAsync(new TransactionOperation([], operations, []))).Revision.Value;
                break;
        }
    }

    private Operation Change(int number)
    {
        var key = Encoding.UTF8.GetBytes($"key/{number:00}");
        var value = new byte[random.Next(4) == 0 ? random.Next(3000) : random.Next(20)];
        random.NextBytes(value.AsSpan(0, Math.Min(value.Length, 10)));
        return random.Next(5) == 0
            ? new DeleteOperation(KeyRange.Single(key))
            : new PutOperation(
                key, value, leases.Count > 0 && random.Next(4) == 0 ? leases[^(1 + random.Next(Math.Min(3, leases.Count)))] : 0);
    }
}
