using System.Globalization;
using System.Text.Json;
using Lutra.Server.Calls.Errors;

namespace Lutra.Server.Rest.Requests;

/// <summary>Describes a JSON error for the author of the JSON. The reader's own messages name .NET types.</summary>
internal static class JsonErrorText
{
    public static string Describe(JsonException fault)
    {
        var message = fault.Message;
        foreach (var mark in (ReadOnlySpan<string>)[" Path: ", " LineNumber: "])
        {
            if (message.IndexOf(mark, StringComparison.Ordinal) is >= 0 and var cut)
                message = message[..cut];
        }

        return $"{InOurWords(message)}{Place(fault)}";
    }

    private static string InOurWords(string message)
    {
        if (message.Contains("could not be mapped to any", StringComparison.Ordinal))
            return $"Unknown member: {FirstQuoted(message)}.";
        if (message.Contains("was missing required properties", StringComparison.Ordinal))
            return $"Missing member: {message[(message.LastIndexOf(':') + 1)..].Trim(' ', '.')}.";
        if (message.StartsWith("Duplicate", StringComparison.Ordinal))
            return $"Duplicate member: {FirstQuoted(message)}.";
        if (message.Contains("does not contain any JSON tokens", StringComparison.Ordinal))
            return "It is empty. Send {} for an object without fields.";
        if (message.Contains("could not be converted to", StringComparison.Ordinal))
            return "A value has the wrong type.";
        return message.Contains("System.", StringComparison.Ordinal) || message.Contains("Lutra.", StringComparison.Ordinal)
            ? "It does not have the expected structure."
            : message;
    }

    private static string FirstQuoted(string message) => message.Split('\'', 3) is [_, var name, _] ? Quoted.Of(name) : "?";

    private static string Place(JsonException fault)
    {
        var path = fault.Path is null or "$" ? "" : $", at {Quoted.Of(fault.Path)}";
        return fault is { LineNumber: { } line, BytePositionInLine: { } at }
            ? string.Create(CultureInfo.InvariantCulture, $" (line {line + 1}, byte {at + 1}{path})")
            : "";
    }
}
