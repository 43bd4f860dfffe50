using System.Threading.Channels;
using Lutra.Node.Api.Audit;
using Lutra.Protocol.Etcd;
using Lutra.Server.Calls;
using Lutra.Server.Etcd.Grpc;
using Lutra.Server.Etcd.Wire;

namespace Lutra.Server.Etcd.Leases;

/// <summary>
/// <c>LeaseKeepAlive</c>: answers every request in order. Requests are forwarded to the leader concurrently, up to a limit, since a client
/// may renew many leases at once.
/// </summary>
internal sealed class KeepAliveStream(EtcdCall call)
{
    private const int InFlightMax = 64;
    private const int RenewalBytes = 2048;

    // The header is taken before the renewal.
    private readonly Channel<(ReplyHeader Header, long Lease, Task<long> TtlSeconds)> inFlight = Channel.CreateBounded<(ReplyHeader, long, Task<long>)>(
        new BoundedChannelOptions(InFlightMax) { SingleReader = true, SingleWriter = true });

    public async Task RunAsync(MessageReader requests)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(call.Cancellation, call.Api.Stopping);
        var reading = ReadAsync(requests, stop.Token);
        try
        {
            await AnswerAsync(stop.Token);
        }
        catch (OperationCanceledException) when (call.Api.Stopping.IsCancellationRequested)
        {
            throw new GrpcException(EtcdErrors.Stopped);
        }
        finally
        {
            await stop.CancelAsync();
            await reading.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task AnswerAsync(CancellationToken stop)
    {
        var written = 0L;
        await foreach (var (header, lease, ttlSeconds) in inFlight.Reader.ReadAllAsync(stop))
        {
            Write(header, lease, await ttlSeconds);
            if ((++written % InFlightMax == 0 || !inFlight.Reader.TryPeek(out _)) && !await call.Reply.FlushAsync(stop))
                return;
        }
    }

    private async Task ReadAsync(MessageReader requests, CancellationToken stop)
    {
        try
        {
            while (await requests.ReadAsync(stop))
            {
                var lease = ProtoReader.FirstNumberOf(requests.Message);
                var header = call.Header();
                var isCharged = call.Client.TryChargeSpare(RenewalBytes);
                var renewal = RenewAsync(lease, isCharged ? RenewalBytes : 0, stop);
                await inFlight.Writer.WriteAsync((header, lease, renewal), stop);

                // Without memory to spare, a stream renews one lease at a time.
                if (!isCharged)
                    await renewal;
            }

            inFlight.Writer.Complete();
        }
        catch (Exception broken)
        {
            inFlight.Writer.Complete(broken);
        }
    }

    // An expired lease is no error; its TTL is 0.
    private async Task<long> RenewAsync(long lease, int chargedBytes, CancellationToken stop)
    {
        var record = call.BeginRecord();
        try
        {
            var caller = await call.AuthenticateAsync(record);
            record?.Identify(caller.Caller.Name, caller.Credential.Kind);
            call.Count(caller: caller);
            var status = await caller.KeepAliveAsync(lease, stop);
            record?.End(AccessRecord.Ok);
            return status.TtlSeconds;
        }
        catch (LutraException refused)
        {
            record?.End(refused);
            if (refused.Error != LutraError.LeaseNotFound)
                throw;
            call.Load?.CountFailure(refused);
            return 0;
        }
        finally
        {
            call.Client.Release(chargedBytes);
        }
    }

    private void Write(in ReplyHeader header, long lease, long ttlSeconds)
    {
        var target = new ProtoWriter(call.Reply.Begin(header.SizeBytes + ProtoSize.Number(lease) + ProtoSize.Number(ttlSeconds)));
        header.Write(ref target);
        target.Number(2, lease);
        target.Number(3, ttlSeconds);
        target.End();
    }
}
