namespace Lutra.Cli.Input;

/// <summary>The words of a command line do not fit together. It is reported like an error of the parser, with examples.</summary>
internal sealed class UsageException(string message) : Exception(message);
