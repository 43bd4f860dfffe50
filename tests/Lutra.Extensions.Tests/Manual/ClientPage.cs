using Lutra.Client;
using Lutra.Extensions.Tests.Support;
using Lutra.Tls;
using Microsoft.Extensions.Hosting;

namespace Lutra.Extensions.Tests.Manual;

/// <summary>The code of docs/dotnet/client.md, which <see cref="DotnetPageTests"/> runs.</summary>
internal static class ClientPage
{
    public static async Task RunAsync(string endpoints)
    {
        var cancellationToken = CancellationToken.None;
        await using var client = LutraClient.Connect(endpoints); // "db1:2379,db2:2379,db3:2379"

        var builder = Hosts.Create(("lutra:Endpoints", endpoints), ("ConnectionStrings:stock", endpoints));
        builder.AddLutraClient("lutra");
        builder.AddKeyedLutraClient("stock", settings => settings.Timeout = TimeSpan.FromSeconds(3));
        using var host = builder.Build();
        await host.StartAsync();

        await client.PutAsync("name", "otter");
        var found = await client.GetAsync("name");
        Console.WriteLine(found?.Text());

        await client.PutAsync("session", "ann", TimeSpan.FromMinutes(20));
        await client.PutJsonAsync("products/otter", new Product(Price: 5));
        var product = await client.GetJsonAsync<Product>("products/otter");

        var isFirst = await client.TryAddAsync("offers/7", "ann", TimeSpan.FromMinutes(5));
        await client.ExpireAsync("offers/7", TimeSpan.FromHours(1));
        var visits = await client.IncrementAsync("visits");
        var second = DateTimeOffset.UtcNow.ToUnixTimeSeconds();
        var isAdmitted = await client.IncrementAsync($"calls/ann/{second}", TimeSpan.FromSeconds(10)) <= 5;
        Assert.Equal((true, 1, true), (isFirst, visits, isAdmitted));

        var guests = await client.UpdateAsync("guests", old => old is null ? "ann" : $"{old},ann");

        // Atomic: the first one gets the job.
        var claim = await client.Transaction().If(When.Missing("jobs/7")).Then(Do.Put("jobs/7", "ann")).Else(Do.Get("jobs/7")).RunAsync();

        await using var products = await client.ViewJsonAsync<Product>("products/");
        products.Changed += change => Console.WriteLine($"{change.Key}: {change.Value}");

        var written = await client.PutJsonAsync("products/beaver", new Product(Price: 7));
        await products.WaitForAsync(written.Revision);
        Console.WriteLine(products["beaver"].Price);

        var doors = new Dictionary<string, string>();
        await foreach (var batch in client.ListAndWatchAsync("doors/", cancellationToken))
        {
            foreach (var change in batch.Events)
            {
                if (change.IsDelete)
                    doors.Remove(change.Current.KeyText());
                else
                    doors[change.Current.KeyText()] = change.Current.Text();
            }

            break;
        }

        // Lost is cancelled as soon as the lock may be lost, and IsHeld makes a write that comes too late fail.
        await using (var held = await client.Locks.AcquireAsync("locks/front-door"))
            await client.Transaction().If(held.IsHeld).Then(Do.Put("doors/front", "open")).RunAsync(held.Lost);

        Assert.Equal(("otter", new Product(5), "ann", true), (found?.Text(), product, guests, claim.Succeeded));
        Assert.Equal("open", (await client.GetAsync("doors/front"))?.Text());
    }

    /// <summary>Only compiled, because it needs the cluster of the deployment guide.</summary>
    public static async Task ConnectWithTlsAsync(string password)
    {
        await using var client = new LutraClient(new LutraClientOptions
        {
            Endpoints = Endpoints.ParseList("https://db1.example.org:2379,https://db2.example.org:2379,https://db3.example.org:2379"),
            Tls = new ClientTlsOptions { Files = new TlsFiles(CertificateFile: null, KeyFile: null, TrustedCaFile: "ca.crt") },
            Credentials = new ClientCredentials("shop", password),
        });
    }

    private sealed record Product(decimal Price);
}
