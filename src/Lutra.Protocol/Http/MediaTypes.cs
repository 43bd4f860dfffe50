namespace Lutra.Protocol.Http;

internal static class MediaTypes
{
    public const string Json = "application/json";

    /// <summary>RFC 9457.</summary>
    public const string Problem = "application/problem+json";

    /// <summary>A raw value.</summary>
    public const string Bytes = "application/octet-stream";

    /// <summary>Server-Sent Events.</summary>
    public const string Events = "text/event-stream";

    public const string Text = "text/plain";

    /// <summary>curl's default for any body.</summary>
    public const string Form = "application/x-www-form-urlencoded";
}
