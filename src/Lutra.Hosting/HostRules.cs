using System.Text;
using Lutra.Node.Api.Handlers;
using Lutra.Node.Model;
using Lutra.Node.Model.Options;
using Lutra.Server.Port;
using Lutra.Standby;

namespace Lutra.Hosting;

/// <summary>Validates the options of a <see cref="LutraHost"/>, those of its node included.</summary>
internal static class HostRules
{
    /// <summary>The options that list further addresses to listen at.</summary>
    public static readonly IReadOnlyList<ListOption> Listeners =
        [OptionTable.ListenMore, OptionTable.ListenMetrics, OptionTable.TakeoverListen];

    public static List<string> Errors(LutraNodeOptions options)
    {
        List<string> errors = [.. options.Errors()];
        errors.AddRange(AllowedHostList.Errors(options.Get(OptionTable.AllowedHosts), options.OriginOf(OptionTable.AllowedHosts)));
        foreach (var option in Listeners)
        {
            var faults = options.Get(option).Select(address => FaultOfListening(HttpUrl.TryParse(address)?.Address ?? address));
            errors.AddRange(faults.OfType<string>().Select(fault => $"{options.OriginOf(option)}: {fault}"));
        }

        CheckPassword(options, errors);
        _ = FollowSettings.From(options, errors);
        return errors;
    }

    /// <summary>Why no server can listen at an address, or null.</summary>
    public static string? FaultOfListening(string address)
    {
        try
        {
            ListenAddress.Parse(address);
            return null;
        }
        catch (FormatException fault)
        {
            return fault.Message;
        }
    }

    private static void CheckPassword(LutraNodeOptions options, List<string> errors)
    {
        var option = OptionTable.InitialRootPassword;
        if (options.Get(option) is not { } password)
            return;
        if (Encoding.UTF8.GetByteCount(password) is (0 or > PasswordHashing.PasswordBytesMax) and var bytes)
            errors.Add($"{options.Names[option]} has {bytes} bytes, but must have from 1 to {PasswordHashing.PasswordBytesMax}.");
        if (options.Values.Has(OptionTable.Follow))
        {
            errors.Add($"{options.OriginOf(option)} and {options.OriginOf(OptionTable.Follow)} cannot be combined: "
                + "the users are copied from the source.");
        }
    }
}
