using System.Text;
using Lutra.Cli.Output;

namespace Lutra.Cli.Commands.Bench.Kubernetes.Store;

/// <summary>Keeps the benchmark from overwriting or compacting the data of others.</summary>
internal sealed class StoreGuard(ILutraClient client, KubernetesPlan plan)
{
    // A new number is needed whenever keys or values change, because those of an earlier fill would then count as wrong.
    private static readonly byte[] Format = [.. "lutra bench kubernetes 1"u8];

    private readonly byte[] prefix = Encoding.UTF8.GetBytes(plan.Prefix);

    /// <summary>Marks the prefix as the benchmark's. Throws <see cref="LutraException"/>, before any write, if others use it or the store.</summary>
    public async Task ClaimAsync(CancellationToken cancellationToken)
    {
        byte[] marker = [.. prefix, .. "format"u8];
        var marked = (await client.RangeAsync(new RangeOperation(KeyRange.Single(marker)), default, cancellationToken)).KeyValues;
        var isOurs = !marked.IsEmpty && marked[0].Value.Span.SequenceEqual(Format);
        if (!isOurs && await FirstKeyAsync(KeyRange.Prefix(prefix), cancellationToken) is { } key)
            throw new LutraException(LutraError.ChangeRefused, $"{key} was not written by this version of the benchmark. Nothing was changed. Choose another --prefix.");
        await CheckAloneAsync(cancellationToken);
        if (!isOurs)
            await client.PutAsync(new PutOperation(marker, Format), default, cancellationToken);
    }

    /// <summary>Throws <see cref="LutraException"/> if the store holds keys of others, unless the user has decided about compactions.</summary>
    public async Task CheckAloneAsync(CancellationToken cancellationToken)
    {
        if (plan.Compacts is not null)
            return;
        ReadOnlyMemory<byte> from = new byte[1];
        string[] own = plan.Prefix.StartsWith("bench/", StringComparison.Ordinal) ? ["bench/"] : ["bench/", plan.Prefix];
        foreach (var range in own.Order(StringComparer.Ordinal).Select(start => KeyRange.Prefix(Encoding.UTF8.GetBytes(start))))
        {
            await CheckEmptyAsync(new KeyRange(from, range.From), cancellationToken);
            from = range.End!.Value;
        }

        await CheckEmptyAsync(new KeyRange(from, ReadOnlyMemory<byte>.Empty), cancellationToken);
    }

    private async Task CheckEmptyAsync(KeyRange range, CancellationToken cancellationToken)
    {
        string reason;
        try
        {
            if (await FirstKeyAsync(range, cancellationToken) is not { } key)
                return;
            reason = $"The store holds other keys, such as {key}";
        }
        catch (LutraException hidden) when (hidden.Error == LutraError.Denied)
        {
            reason = "The store may hold other keys, which this user cannot read";
        }

        throw new LutraException(
            LutraError.ChangeRefused,
            $"{reason}. The benchmark would compact their history and could use up the store's space. Use an empty store, or accept the risk with --compact=false or --compact=true.");
    }

    private async Task<string?> FirstKeyAsync(KeyRange range, CancellationToken cancellationToken) =>
        (await client.RangeAsync(new RangeOperation(range, Limit: 1, KeysOnly: true), default, cancellationToken)).KeyValues is [var first, ..] ? ResultWriter.Text(first.Key.Span) : null;
}
