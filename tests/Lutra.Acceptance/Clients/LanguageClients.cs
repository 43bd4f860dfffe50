using Lutra.Acceptance.Processes;

namespace Lutra.Acceptance.Clients;

/// <summary>Commands that run code with the source of the clients for Python and Node.js.</summary>
internal static class LanguageClients
{
    public static readonly string Folder = Path.Combine(Repository.Root(), "clients");

    public static string[] Python(string code) =>
        InFolder("""PYTHONPATH=python exec "$python" -B -u -c "$1" """, $"import lutra, sys, time\n{code}");

    public static string[] Node(string code) => InFolder(
        """restore_node && exec node --input-type=module -e "$1" """, $"import {{ Client }} from './node/src/index.ts';\n{code}");

    public static void Require()
    {
        if (!OperatingSystem.IsLinux())
            Tools.NotRun("the scenarios need Linux");
        Tools.Require("npm");
        Tools.Require("ip");
        var check = Python("import gunicorn, hatchling, pip");
        if (Tool.Run(check[0], check[1..]).ExitCode != 0)
            Tools.Missing("no Python with aiohttp, gunicorn, Hatchling and pip was found (see clients/tools)", "mypy");
    }

    private static string[] InFolder(string script, string code) =>
        ["bash", "-c", $"cd \"$0\" && source ./tools && {script}", Folder, code];
}
