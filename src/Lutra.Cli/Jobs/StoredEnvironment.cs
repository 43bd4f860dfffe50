using System.Text;
using Lutra.Cli.Output;
using Lutra.Documents;

namespace Lutra.Cli.Jobs;

/// <summary>The environment variables that some prefixes give a program. A later prefix overrides an earlier one.</summary>
/// <param name="only">If not empty, the only names to take. They are taken even if they are inherited or load code.</param>
internal sealed class StoredEnvironment(ILutraClient client, string[] prefixes, string[] only)
{
    // Linux's limit for one variable, and half of its usual one for all. They are checked before the running program is stopped.
    private const int VariableBytesMax = 128 * 1024;
    private const int TotalBytesMax = 1024 * 1024;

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

    public IEnumerable<KeyRange> Ranges => prefixes.Select(prefix => new StoredSettings(prefix, default, []).Range);

    /// <summary>Reads all prefixes at one revision.</summary>
    /// <exception cref="LutraException">A prefix has no keys, or keys that cannot be variables.</exception>
    public async Task<SortedDictionary<string, string>> ReadAsync(CancellationToken cancellationToken)
    {
        var variables = new SortedDictionary<string, string>(StringComparer.Ordinal);
        var revision = Revision.None;
        foreach (var prefix in prefixes)
        {
            var stored = await StoredSettings.ReadAsync(client, prefix, default, revision, cancellationToken);
            if (stored.Keys.IsEmpty)
                throw new LutraException(LutraError.KeyNotFound, $"The prefix {SettingNames.Quote(stored.Prefix)} has no keys.");
            revision = stored.Revision;
            var taken = stored.Keys.Where(key => Takes(SettingNames.Variable(stored.PathOf(key))));
            foreach (var (name, value) in new StoredSettings(prefix, revision, taken).ToVariables())
                variables[name] = value;
        }

        if (only.FirstOrDefault(name => !variables.ContainsKey(name)) is { } missing)
            throw new LutraException(LutraError.KeyNotFound, $"No key gives the variable {SettingNames.Quote(missing)} of --only.");
        if (variables.FirstOrDefault(variable => BytesOf(variable) > VariableBytesMax).Key is { } large)
            throw new LutraException(LutraError.TooLarge, $"The variable {large} has more than {VariableBytesMax >> 10} KiB.");
        return variables.Sum(BytesOf) <= TotalBytesMax
            ? variables
            : throw new LutraException(LutraError.TooLarge, $"The variables have more than {TotalBytesMax >> 20} MiB in all.");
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
        if (reason is not null && reported.Add(name))
            ErrorOutput.Note($"The stored {name} is ignored, because {reason}. See --only.");
        return reason is null;
    }
}
