using System.Runtime.CompilerServices;

namespace Lutra.Acceptance;

/// <summary>Gives the programs of all tests long timeouts, because a busy machine may stand still for seconds.</summary>
internal static class LongTimeouts
{
    [ModuleInitializer]
    public static void Set()
    {
        LutraProcess.Variables["LUTRA_TIMEOUT"] = "60";
        LutraProcess.Variables["LUTRA_REQUEST_TIMEOUT"] = "60000";
    }
}
