using Lutra.Abstractions.Text;

namespace Lutra.Node.Admission;

/// <summary>Remembers the latest wrong passwords, to find clients that keep sending one. Thread-safe.</summary>
internal sealed class FailedLogins
{
    /// <summary>More than a person types in a minute.</summary>
    private const int ReportedMin = 30;

    private const int KeptMax = 1000;

    private readonly Lock gate = new();
    private readonly Queue<(long At, string? User, string Host)> latest = new();

    /// <param name="user">Null if no user has the name, which may then be a password that was typed in the wrong place.</param>
    public void Add(string? user, ClientAccount client)
    {
        lock (gate)
        {
            if (latest.Count == KeptMax)
                latest.Dequeue();
            latest.Enqueue((client.Accounts.Time.GetTimestamp(), user, client.Host));
        }
    }

    /// <summary>Describes the failures of the last minute; null if they are few. Only root gets names and addresses.</summary>
    public string? Describe(TimeProvider time, bool isForRoot)
    {
        (long At, string? User, string Host)[] recent;
        lock (gate)
            recent = [.. latest.Where(failure => time.GetElapsedTime(failure.At) < TimeSpan.FromMinutes(1))];
        if (recent.Length < ReportedMin)
            return null;
        var text = $"{(recent.Length == KeptMax ? "at least " : "")}{recent.Length} wrong passwords in the last minute";
        if (!isForRoot)
            return text;
        var most = recent.GroupBy(failure => failure.User).MaxBy(failures => failures.Count())!;
        var hosts = most.CountBy(failure => failure.Host).OrderByDescending(host => host.Value).ToArray();
        return $"{text}, {most.Count()} of them for {(most.Key is { } user ? $"user {PrintableText.Of(user)}" : "unknown users")} "
            + $"from {hosts[0].Key}{(hosts.Length > 1 ? $" and {hosts.Length - 1} more" : "")}";
    }
}
