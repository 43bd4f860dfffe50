using System.Text.Json;
using Lutra.Extensions.Tests.Support;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.FileProviders;
using Microsoft.Extensions.Options;

namespace Lutra.Extensions.Tests.Configuration;

/// <summary>What options and their readers expect of every configuration provider.</summary>
public abstract class ConfigurationContract
{
    [Fact]
    public async Task Settings_bind_by_section_regardless_of_case()
    {
        await SetAsync("mail:PORT", "25");
        await SetAsync("Mail:Hosts:10", "");
        await SetAsync("Mail:Hosts:2", "ü");
        using var manager = new ConfigurationManager();
        Add(manager, reloadOnChange: false);
        var mail = Assert.Single(manager.GetChildren()).Get<Mail>()!;
        Assert.Equal(25, mail.Port);
        Assert.Equal(["ü", ""], mail.Hosts);
    }

    [Fact]
    public async Task Without_reloading_a_change_arrives_on_request()
    {
        await SetAsync("Port", "25");
        using var manager = new ConfigurationManager();
        Add(manager, reloadOnChange: false);
        await SetAsync("Port", "26");
        Assert.Equal("25", manager["Port"]);
        ((IConfigurationRoot)manager).Reload();
        Assert.Equal("26", manager["Port"]);
    }

    [Fact]
    public async Task Reloading_continues_after_a_value_that_cannot_be_bound()
    {
        await SetAsync("Mail:Port", "25");
        using var manager = new ConfigurationManager();
        Add(manager, reloadOnChange: true);
        await using var services = new ServiceCollection().Configure<Mail>(manager.GetSection("Mail")).BuildServiceProvider();
        var monitor = services.GetRequiredService<IOptionsMonitor<Mail>>();
        var port = monitor.CurrentValue.Port;
        using var listening = monitor.OnChange(mail => port = mail.Port);

        await SetAsync("Mail:Port", "2x");
        await Poll.UntilAsync(() => Record.Exception(() => monitor.CurrentValue) is InvalidOperationException);
        await SetAsync("Mail:Port", "27");
        await Poll.UntilAsync(() => port != 25);
        Assert.Equal((27, 27), (port, monitor.CurrentValue.Port));
    }

    [Fact]
    public async Task Removing_a_setting_uncovers_an_earlier_provider()
    {
        await SetAsync("Port", "26");
        await SetAsync("Host", "mail1");
        using var manager = new ConfigurationManager();
        Add(manager.AddInMemoryCollection([new("Port", "25")]), reloadOnChange: true);
        Assert.Equal("26", manager["Port"]);
        await SetAsync("Port", null);
        await Poll.UntilAsync(() => manager["Port"] != "26");
        Assert.Equal("25", manager["Port"]);
    }

    protected abstract void Add(IConfigurationBuilder builder, bool reloadOnChange);

    /// <param name="value">Null removes the setting.</param>
    protected abstract Task SetAsync(string name, string? value);

    private sealed class Mail
    {
        public int Port { get; set; }

        public List<string> Hosts { get; } = [];
    }
}

public sealed class LutraConfigurationContractTests(RunningStore store) : ConfigurationContract
{
    private readonly string prefix = $"{Guid.NewGuid()}";

    protected override void Add(IConfigurationBuilder builder, bool reloadOnChange) => builder.AddLutra(store.Address, prefix, reloadOnChange: reloadOnChange);

    protected override async Task SetAsync(string name, string? value)
    {
        var key = $"{prefix}/{name.Replace(':', '/')}";
        await store.Node.Transaction().Then(value is null ? Do.Delete(key) : Do.Put(key, value)).RunAsync();
    }
}

[CheckTier]
public sealed class JsonConfigurationContractTests : ConfigurationContract, IDisposable
{
    private readonly PhysicalFileProvider files = new(Directory.CreateTempSubdirectory("lutra-json-").FullName);
    private readonly Dictionary<string, string?> settings = [];

    public void Dispose()
    {
        files.Dispose();
        Directory.Delete(files.Root, recursive: true);
    }

    protected override void Add(IConfigurationBuilder builder, bool reloadOnChange) => builder.AddJsonFile(files, "settings.json", optional: false, reloadOnChange);

    protected override async Task SetAsync(string name, string? value)
    {
        settings[name] = value;
        var draft = Path.Combine(files.Root, "draft");
        await File.WriteAllTextAsync(draft, JsonSerializer.Serialize(settings.Where(setting => setting.Value is not null).ToDictionary()));
        File.Move(draft, Path.Combine(files.Root, "settings.json"), overwrite: true);
    }
}
