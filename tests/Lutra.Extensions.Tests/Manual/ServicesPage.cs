using Medallion.Threading;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.Extensions.Caching.Hybrid;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Lutra.Extensions.Tests.Manual;

/// <summary>The code of docs/dotnet/services.md and docs/dotnet/caches.md, which <see cref="DotnetPageTests"/> runs.</summary>
internal static class ServicesPage
{
    public static void AddSecrets(WebApplicationBuilder builder, string endpoints, string keyFile)
    {
        var options = new LutraConfigurationOptions { ReloadOnChange = true, SecretKeyFiles = [keyFile] };
        builder.AddLutraClient("store", client => client.Endpoints = [endpoints]);
        builder.AddLutraSettings("shop/", options);
    }

    public static void AddRollout(WebApplicationBuilder builder, string endpoints, string file)
    {
        builder.Services.AddOptions<MailOptions>().BindConfiguration("Mail").Validate(mail => mail.Port > 0);
        var options = new LutraConfigurationOptions { Rollout = "rollouts/shop/", FallbackFile = file };
        builder.AddLutraClient("store", client => client.Endpoints = [endpoints]);
        builder.AddLutraSettings("shop/", options);
    }

    public static async Task RunAsync(WebApplicationBuilder builder, string endpoints, string url)
    {
        builder.AddLutraNode();
        builder.Services.AddLutraHybridCache();
        builder.Services.AddLutraOutputCache();
        builder.Services.AddLutraCache();
        builder.Services.AddLutraDistributedLocks();
        builder.AddLutraSettings("shop/");
        builder.Configuration.AddLutra(endpoints, "shop/", reloadOnChange: true);
        builder.Services.AddDataProtection().SetApplicationName("shop").PersistKeysToLutra();
        var app = builder.Build();
        await using var disposed = app;
        builder.Configuration.AddLutra(app.Services.GetRequiredService<ILutraClient>(), "shop/", optional: true, reloadOnChange: true);
        app.MapGet("/greeting/{name}", async (string name, HybridCache cache) =>
            await cache.GetOrCreateAsync($"greeting/{name}", token => GreetAsync(name, token), tags: ["greetings"]));
        app.MapDelete("/greetings", async (HybridCache cache) => await cache.RemoveByTagAsync("greetings"));
        app.UseOutputCache();
        app.MapGet("/id", () => Guid.NewGuid()).CacheOutput(policy => policy.Tag("ids"));
        await app.StartAsync();

        using var http = new HttpClient { BaseAddress = new Uri(url) };
        Assert.Equal("Hello, ann.", await http.GetStringAsync("greeting/ann"));
        (await http.DeleteAsync("greetings")).EnsureSuccessStatusCode();
        await Poll.UntilAsync(async () => await http.GetStringAsync("id") == await http.GetStringAsync("id"));

        var (locks, cancellationToken) = (app.Services.GetRequiredService<IDistributedLockProvider>(), CancellationToken.None);
        await using (var handle = await locks.AcquireLockAsync("locks/invoices", cancellationToken: cancellationToken))
            await WriteInvoicesAsync(handle.HandleLostToken);
        await ChangeSettingsAsync(app.Services.GetRequiredService<ILutraClient>());
        await app.StopAsync();
    }

    private static async Task ChangeSettingsAsync(ILutraClient store)
    {
        var status = await store.Locks.StatusAsync("locks/invoices");
        Console.WriteLine($"Fencing token {status.Holder?.CreateRevision}, {status.Waiters.Count} waiting");

        await store.ApplySettingsAsync("shop/", """{ "Mail": { "Host": "mail1", "Port": 25 } }""");
        var json = await store.ReadSettingsAsync("shop/");
        var preview = await store.PreviewSettingsAsync("shop/", json.Replace("mail1", "mail2"), prune: true);
        foreach (var change in preview.Changes)
            Console.WriteLine($"{change.Before?.Text()} -> {change.After?.Text()}");
        var revision = await preview.TryApplyAsync();

        var host = await store.GetAsync("shop/Mail/Host");
        Assert.Equal(("mail2", revision, 1, 1), (host!.Text(), host!.ModRevision, preview.Changes.Count, preview.Unchanged));
    }

    private static ValueTask<string> GreetAsync(string name, CancellationToken cancellationToken) =>
        cancellationToken.IsCancellationRequested ? ValueTask.FromCanceled<string>(cancellationToken) : new($"Hello, {name}.");

    private static Task WriteInvoicesAsync(CancellationToken cancellationToken) => Task.Delay(1, cancellationToken);

    private sealed class MailOptions
    {
        public int Port { get; set; } = 25;
    }
}
