using Lutra.Cli.Output;

namespace Lutra.Cli.Commands.Serve;

/// <summary>
/// Writes an access log on /dev/stdout or /dev/stderr to the inherited descriptor. Opening the path fails for systemd's socket and for
/// another user's pipe, and in a redirected file the two logs would overwrite each other.
/// </summary>
internal static class AccessLogOutput
{
    public static LutraNodeOptions Attach(LutraNodeOptions options)
    {
        if (OperatingSystem.IsWindows() || options.AccessLog is not ("/dev/stdout" or "/dev/stderr"))
            return options;
        var stream = new StandardStream(options.AccessLog == "/dev/stdout" ? 1 : 2);
        return options with { Tuning = options.Tuning with { AccessLogWriter = Write } };

        void Write(ReadOnlySpan<byte> lines)
        {
            try
            {
                stream.Write(lines);
            }
            catch (StandardOutputException fault)
            {
                throw new IOException(fault.Message, fault);
            }
        }
    }
}
