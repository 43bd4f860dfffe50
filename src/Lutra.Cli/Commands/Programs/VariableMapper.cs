using System.Text;
using Lutra.Cli.Documents;
using Lutra.Cli.Output;
using Lutra.Settings.Documents;
using Lutra.Settings.Secrets;

namespace Lutra.Cli.Commands.Programs;

/// <summary>Turns layers of settings into a program's environment variables. A later layer overrides an earlier one.</summary>
/// <param name="only">If not empty, the only names to take. They are taken even if they are inherited or load code.</param>
/// <param name="decrypt">Gets each secret that becomes a variable.</param>
internal sealed class VariableMapper(string[] only, Func<KeyValue, KeyValue> decrypt)
{
    // Linux's limit for one variable, and half of its usual one for all. They are checked before the running program is stopped.
    private const int VariableBytesMax = 128 * 1024;
    private const int TotalBytesMax = 1024 * 1024;

    // No read has more, so a full cache costs at most one read's decryptions.
    private const int DecryptedMax = StoredSettings.KeysMax;

    // Loaders, shells and runtimes take code, or the places where they look for it, from these.
    private static readonly string[] CodePrefixes = ["LD_", "DYLD_", "BASH_", "CORECLR_", "COR_", "COMPlus_", "DOTNET_ROOT", "GIT_CONFIG"];
    private static readonly string[] CodeNames =
    [
        "PATH", "PATHEXT", "COMSPEC", "HOME", "SHELL", "SHELLOPTS", "BASHOPTS", "IFS", "PS4", "PROMPT_COMMAND", "CDPATH", "ZDOTDIR",
        "GCONV_PATH", "GLIBC_TUNABLES", "LOCPATH", "OPENSSL_CONF", "OPENSSL_ENGINES", "OPENSSL_MODULES", "NODE_OPTIONS", "NODE_PATH",
        "PYTHONPATH", "PYTHONHOME", "PYTHONSTARTUP", "PYTHONUSERBASE", "PYTHONWARNINGS", "PERL5LIB", "PERL5OPT", "PERLLIB", "RUBYLIB",
        "RUBYOPT", "PHPRC", "PHP_INI_SCAN_DIR", "LUA_INIT", "CLASSPATH", "JAVA_HOME", "JAVA_TOOL_OPTIONS", "JDK_JAVA_OPTIONS",
        "_JAVA_OPTIONS", "DOTNET_STARTUP_HOOKS", "DOTNET_ADDITIONAL_DEPS", "DOTNET_ENABLE_PROFILING", "GIT_SSH", "GIT_SSH_COMMAND",
        "GIT_EXEC_PATH", "ASPNETCORE_HOSTINGSTARTUPASSEMBLIES",
    ];

    private readonly HashSet<string> reported = [];
    private readonly BinaryKeyNotes binary = new();

    // The keys that have given a variable, each with the oldest version that did. A rollout also reads revisions before that.
    // Those of a fallback file have no revisions.
    private readonly Dictionary<(string Key, Revision Created), long> given = [];

    // A rollout reads the same secrets at many revisions, and each decryption takes milliseconds.
    private readonly Dictionary<KeyValue, KeyValue> decrypted = [];

    /// <exception cref="LutraException">Keys cannot be variables or cannot be decrypted.</exception>
    public SortedDictionary<string, string> Map(IEnumerable<StoredSettings> layers)
    {
        var sources = new Dictionary<string, KeyValue>(StringComparer.Ordinal);
        foreach (var layer in layers)
            AddLayer(layer, sources);
        var variables = VariablesOf(sources);
        foreach (var key in sources.Values)
            given[IdentityOf(key)] = Math.Min(key.ModRevision.Value, given.GetValueOrDefault(IdentityOf(key), long.MaxValue));
        return variables;
    }

    /// <summary>Leaves out a key that is no setting. Only a deletion takes a variable away from the program.</summary>
    /// <exception cref="LutraException">An earlier version of the key has given a variable.</exception>
    public void Skip(KeyValue key)
    {
        if (given.ContainsKey((key.KeyText(), default)) || given.GetValueOrDefault(IdentityOf(key), long.MaxValue) < key.ModRevision.Value)
        {
            throw new LutraException(
                LutraError.InvalidArgument,
                $"The setting {SettingNames.Quote(key.KeyText())} was overwritten with binary data or a service's record. "
                + "Write text to it, or delete it.");
        }

        binary.Add(key);
    }

    private static (string, Revision) IdentityOf(KeyValue key) => (key.KeyText(), key.CreateRevision);

    // .NET ignores the case of names, and would choose at random between Db__Host and DB__HOST. Other programs need the exact name.
    // All spellings of a nested name therefore stay, and get the overriding value.
    private static ILookup<string, string> NestedSpellings(IEnumerable<string> names) => names
        .Where(name => SettingNames.PathOfVariable(name) != name)
        .ToLookup(SettingNames.Variable, StringComparer.OrdinalIgnoreCase);

    // .NET looks up a connection string by its exact name. Other sections get no second name, because programs may enumerate them.
    private static string[] NamesOf(string path) =>
        SettingNames.Configuration(path).StartsWith("ConnectionStrings:", StringComparison.OrdinalIgnoreCase)
            ? [SettingNames.Variable(path), string.Join('-', path.Split('-').Select(SettingNames.Variable))]
            : [SettingNames.Variable(path)];

    /// <param name="sources">The key that gives each variable its value.</param>
    private void AddLayer(StoredSettings layer, Dictionary<string, KeyValue> sources)
    {
        var earlier = NestedSpellings(sources.Keys);
        foreach (var key in layer.Keys)
        {
            foreach (var name in earlier[SettingNames.Variable(layer.PathOf(key))])
                sources[name] = key;
        }

        var taken = layer.Keys.Where(key => NamesOf(layer.PathOf(key)).Any(Takes));
        foreach (var key in new StoredSettings(layer.Prefix, layer.Revision, taken).ByVariable().Values)
        {
            foreach (var name in NamesOf(layer.PathOf(key)).Where(Takes))
                sources[name] = key;
        }
    }

    // Decrypting comes after layering, so that an overridden or ignored secret needs no private key.
    private SortedDictionary<string, string> VariablesOf(Dictionary<string, KeyValue> sources)
    {
        var inherited = NestedSpellings(only.Length > 0 ? [] : Environment.GetEnvironmentVariables().Keys.Cast<string>());
        var variables = new SortedDictionary<string, string>(StringComparer.Ordinal);
        foreach (var (name, key) in sources)
        {
            if (inherited[SettingNames.Variable(name)].Min(StringComparer.Ordinal) is { } spelling)
            {
                ReportIgnored(name, $"{spelling} is already set in the environment");
                variables[name] = Environment.GetEnvironmentVariable(spelling) ?? "";
            }
            else
            {
                variables[name] = StoredSettings.VariableValueOf(Decrypt(key));
            }
        }

        if (only.FirstOrDefault(name => !variables.ContainsKey(name)) is { } missing)
            throw new LutraException(LutraError.KeyNotFound, $"No key gives the variable {SettingNames.Quote(missing)} of --only.");
        if (variables.FirstOrDefault(variable => BytesOf(variable) > VariableBytesMax).Key is { } large)
            throw new LutraException(LutraError.TooLarge, $"The variable {large} has more than {VariableBytesMax >> 10} KiB.");
        return variables.Sum(BytesOf) <= TotalBytesMax
            ? variables
            : throw new LutraException(LutraError.TooLarge, $"The variables have more than {TotalBytesMax >> 20} MiB in all.");
    }

    private KeyValue Decrypt(KeyValue key)
    {
        if (!SecretValue.IsMarked(key.Text()))
            return key;
        if (decrypted.Count > DecryptedMax)
            decrypted.Clear();
        return decrypted.GetValueOrDefault(key) ?? (decrypted[key] = decrypt(key));
    }

    private static long BytesOf(KeyValuePair<string, string> variable) => Encoding.UTF8.GetByteCount($"{variable.Key}={variable.Value}\0");

    private static bool LoadsCode(string name)
    {
        var comparison = OperatingSystem.IsWindows() ? StringComparison.OrdinalIgnoreCase : StringComparison.Ordinal;
        return CodeNames.Any(known => name.Equals(known, comparison)) || CodePrefixes.Any(start => name.StartsWith(start, comparison));
    }

    private bool Takes(string name)
    {
        if (only.Length > 0)
            return only.Contains(name);
        var reason = LoadsCode(name) ? "it could choose what code runs"
            : Environment.GetEnvironmentVariable(name) is not null ? "it is already set in the environment"
            : null;
        if (reason is not null)
            ReportIgnored(name, reason);
        return reason is null;
    }

    private void ReportIgnored(string name, string reason)
    {
        if (reported.Add(name))
            ErrorOutput.Note($"The stored {name} is ignored, because {reason}. See --only.");
    }
}
