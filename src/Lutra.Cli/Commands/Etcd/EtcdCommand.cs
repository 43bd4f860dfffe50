using System.CommandLine;
using Lutra.Cli.Commands.Serve;
using Lutra.Cli.Commands.Snapshots;
using Lutra.Cli.Options;
using Lutra.Cli.Output;
using Lutra.Hosting;
using Lutra.Node.Api.Host;
using Lutra.Node.Backup.Tools;
using Lutra.Node.Model;
using Lutra.Node.Model.Options;
using Lutra.Server.Calls;

namespace Lutra.Cli.Commands.Etcd;

/// <summary>
/// <c>lutra etcd</c>, or lutra under the name <c>etcd</c>: runs a node with etcd's options, so that unit files, operators and test tools
/// for etcd work unchanged.
/// </summary>
internal static class EtcdCommand
{
    public static Command Create()
    {
        // EtcdArguments reads the options, because they follow Go's rules.
        var command = new Command("etcd", "Runs a node with etcd's options and ETCD_… variables") { TreatUnmatchedTokensAsErrors = false };
        command.SetAction((parsed, cancellationToken) => RunAsync([.. parsed.UnmatchedTokens], cancellationToken));
        return command;
    }

    public static async Task<int> RunAsync(IReadOnlyList<string> arguments, CancellationToken cancellationToken)
    {
        if (arguments.Any(argument => argument is "--version" or "-version" or "--version=true"))
        {
            Console.Out.WriteLine($"etcd Version: {EtcdVersions.Server}");
            Console.Out.WriteLine($"Lutra Version: {LutraVersion.Text}");
            return (int)ExitCode.Ok;
        }

        var errors = new List<string>();
        var options = Parse(arguments, Variables(), errors);
        if (errors.Count == 0)
            return await NodeProcess.RunAsync(options, untilInputEnds: false, cancellationToken);
        foreach (var error in errors)
            ErrorOutput.Write(error);
        ErrorOutput.Hint("All options of etcd and what they do here: docs/etcd/options.md");
        return (int)ExitCode.Usage;
    }

    /// <summary>
    /// Translates etcd's options to those of <c>lutra serve</c>: first each alone (<see cref="EtcdFlags"/>, <see cref="EtcdBounds"/>), then
    /// those that depend on each other or on the data (<see cref="EtcdAddresses"/>, <see cref="EtcdTls"/>).
    /// </summary>
    /// <param name="errors">Receives all errors, each with the place of the setting.</param>
    public static ServeOptions Parse(IReadOnlyList<string> arguments, IReadOnlyDictionary<string, string> environment, List<string> errors)
    {
        var settings = new EtcdSettings(errors);
        settings.Set(OptionTable.Id, "default");
        settings.Set(OptionTable.Cluster, "etcd-cluster");
        settings.Set(OptionTable.LogFormat, "json");
        settings.Set(OptionTable.Interactive, false);
        var flags = EtcdArguments.Read(arguments, environment, settings.Notes, errors);
        foreach (var (flag, value) in flags)
            Take(EtcdFlags.Find(flag)!, settings, value);
        TakeOwnVariables(environment, settings);
        new EtcdBounds(settings).Apply();
        settings.ParseTexts();
        SecretSetting.RefuseEmpty(settings.Node.Values, EmptyOriginOf, errors);

        var name = settings.Node.Label;
        if (!settings.Has(OptionTable.Dir))
            settings.Set(OptionTable.Dir, EtcdNames.DirectoryOf(name));
        settings.Set(OptionTable.Id, EtcdNames.LabelOf(name));
        settings.Set(OptionTable.Cluster, EtcdNames.ClusterNameOf(settings.Node.ClusterName));
        var stored = ContinueStoredNode(settings);
        if (stored is { IsRestored: true, HasCluster: false })
            RestoredStart.Apply(settings, stored.Label, name);
        var addresses = new EtcdAddresses(settings, name, isMember: stored is { HasCluster: true });
        var tls = new EtcdTls(settings, addresses, environment);
        var options = addresses.Complete(tls.Complete(ServeOptions.From(settings.Node, errors)));
        options = options with
        {
            Notes = settings.Notes,
            Warnings = settings.Warnings,
            Api = options.Api with { Etcd = options.Api.Etcd with { LearnersMax = settings.LearnersMax } },
        };
        return IgnoredVariables.Apply(options, environment.GetValueOrDefault);

        string? EmptyOriginOf(OptionInfo option) => !option.ExtendsEtcd ? null
            : flags.GetValueOrDefault(option.Etcd) is { Text: "" } flag ? flag.Origin
            : Array.Find(
                [OptionSource.EnvironmentName(option.Key), EtcdArguments.VariableOf(option.Etcd)],
                variable => environment.GetValueOrDefault(variable) is "");
    }

    /// <summary>What the variables, or the file that they name, say about the node.</summary>
    /// <exception cref="ArgumentException">The file is invalid.</exception>
    public static EtcdService ReadService()
    {
        var environment = Variables();
        var errors = new List<string>();
        var given = EtcdArguments.Read([], environment, [], errors);

        // Variables alone may be incomplete, because the node's command line adds to them.
        if (errors.Count > 0 && environment.ContainsKey(EtcdArguments.FileVariable))
            throw new ArgumentException(errors[0]);
        return new EtcdService(TextOf("name") ?? "default", TextOf("data-dir"), RestoredMembers.TryParse(TextOf("initial-cluster") ?? ""));

        string? TextOf(string flag) => given.GetValueOrDefault(flag) is { Text: [_, ..] text } ? text : null;
    }

    /// <summary>
    /// Like etcd, continues with the data in the folder even if the names of the node or of the cluster have changed.
    /// </summary>
    /// <returns>Null if the node starts empty.</returns>
    private static StoredNode? ContinueStoredNode(EtcdSettings settings)
    {
        var (label, folder, cluster) = (settings.Node.Label, settings.Node.Directory, settings.Node.ClusterName);
        if ((StoredNodes.Find(folder, label) ?? StoredNodes.FindOnlyNode(folder, label)) is not { } stored)
        {
            if (DataFolder.FindMistake(folder, settings.Node.OriginOf(OptionTable.Dir), label, cluster) is { } mistake)
                settings.Refuse(mistake);
            else if ((FirstStart.FindStoppedStore(settings.Node) ?? DataFolder.FindEtcdData(settings.Node)) is { } beside)
                settings.Refuse(beside);
            return null;
        }

        if (stored.Label != label)
        {
            settings.Note($"{folder} holds the data of the node {stored.Label}. It keeps that id; only etcd's API shows --name.");
            settings.Set(OptionTable.Id, stored.Label);
        }

        if (stored is { HasCluster: true } or { IsRestored: true, AwaitsClusterName: false } && stored.ClusterName is { } name)
        {
            settings.Set(OptionTable.Cluster, name);
            if (!stored.HasCluster && name != cluster)
                settings.Warnings.Add($"The restore has named the cluster, so a replaced member will need --initial-cluster-token {name}.");
        }

        return stored;
    }

    /// <summary>These also work beside a configuration file that another program writes.</summary>
    private static void TakeOwnVariables(IReadOnlyDictionary<string, string> environment, EtcdSettings settings)
    {
        foreach (var option in OptionTable.All)
        {
            var variable = OptionSource.EnvironmentName(option.Key);
            if (environment.GetValueOrDefault(variable) is not { Length: > 0 } value)
                continue;
            if (option.ExtendsEtcd)
                settings.Texts.TryAdd(option, new Setting(value, variable));
            else if (option == OptionTable.PeerSecret || option == OptionTable.PeerSecretFile)
                settings.Refuse($"{variable} would protect nothing: etcd's peers use certificates. Remove it, or run 'lutra serve'.");
        }
    }

    private static void Take(EtcdFlag flag, EtcdSettings settings, Setting given)
    {
        // Templates print options without a value, which keep their default.
        if (!flag.IsSwitch && given.Text.Length == 0)
            return;
        if (!flag.IsSwitch)
            flag.Take(settings, given);
        else if (EtcdFlag.ParseSwitch(given.Text) is { } isOn)
            flag.Take(settings, given with { Text = isOn ? "true" : "false" });
        else if (flag.IsRetired)
            settings.Note($"{given.Origin} ({given.Text}) has no effect: etcd ignores it too.");
        else
            settings.Refuse($"{given.Origin} is \"{given.Text}\", but must be true or false.");
    }

    private static Dictionary<string, string> Variables() => Environment.GetEnvironmentVariables().Cast<System.Collections.DictionaryEntry>()
        .ToDictionary(one => (string)one.Key, one => (string?)one.Value ?? "", StringComparer.Ordinal);
}
