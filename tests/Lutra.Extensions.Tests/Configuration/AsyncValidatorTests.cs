using System.Collections.Concurrent;
using Lutra.Extensions.Tests.Support;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;

namespace Lutra.Extensions.Tests.Configuration;

public sealed class AsyncValidatorTests(RunningStore running)
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task An_asynchronous_rule_admits_good_settings_and_keeps_bad_ones_out(bool isDelegate)
    {
        var prefix = $"{Guid.NewGuid()}/";
        ConcurrentQueue<string> errors = [];
        await running.Node.PutAsync($"{prefix}Mail/Port", "25");
        var builder = Host.CreateEmptyApplicationBuilder(new());
        var options = new LutraConfigurationOptions { ReloadOnChange = true, OnReloadError = error => errors.Enqueue(error.Message) };
        builder.Configuration.AddLutra(running.Node, prefix, options);
        var mail = builder.Services.AddOptions<Mail>().BindConfiguration("Mail").ValidateOnStart();
        if (isDelegate)
            mail.Validate(IsValidAsync, "no port");
        else
            builder.Services.AddSingleton<IValidateOptions<Mail>, Rule>();
        using var host = builder.Build();
        await host.StartAsync();
        Assert.Equal(25, host.Services.GetRequiredService<IOptions<Mail>>().Value.Port);

        await running.Node.PutAsync($"{prefix}Mail/Port", "-1");
        await Poll.UntilAsync(() => !errors.IsEmpty || builder.Configuration["Mail:Port"] != "25");
        Assert.Equal("25", builder.Configuration["Mail:Port"]);
        Assert.Contains("'Mail:Port' fails the validation of Mail.", errors.First());

        await running.Node.PutAsync($"{prefix}Mail/Port", "587");
        await Poll.UntilAsync(() => builder.Configuration["Mail:Port"] == "587");
    }

    private static async Task<bool> IsValidAsync(Mail mail, CancellationToken cancellationToken)
    {
        await Task.Yield();
        return mail.Port > 0;
    }

    private sealed class Mail
    {
        public int Port { get; set; }
    }

    private sealed class Rule : IAsyncValidateOptions<Mail>
    {
        public ValidateOptionsResult Validate(string? name, Mail options) => ValidateOptionsResult.Skip;

        public async Task<ValidateOptionsResult> ValidateAsync(string? name, Mail options, CancellationToken cancellationToken) =>
            await IsValidAsync(options, cancellationToken) ? ValidateOptionsResult.Success : ValidateOptionsResult.Fail("no port");
    }
}
