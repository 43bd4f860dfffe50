namespace Lutra;

/// <summary>The kinds of mistakes that the review of a change finds. Each stops the write, unless it is allowed.</summary>
[Flags]
public enum SettingsMistakes
{
    /// <summary>No mistake.</summary>
    None = 0,

    /// <summary>A plain value replaces an encrypted one.</summary>
    PlainText = 1,

    /// <summary>A value is marked as encrypted, but is damaged, for example truncated.</summary>
    MalformedSecret = 2,

    /// <summary>A secret is encrypted for a key that the stored secrets do not use, and the change is not a rotation.</summary>
    OtherKey = 4,

    /// <summary>A new key of a document is the same variable as one that stays, as <c>log-level</c> and <c>log_level</c> are.</summary>
    OtherSpelling = 8,

    /// <summary>No review finds this. Allowing it has no effect.</summary>
    MixedList = 16,

    /// <summary>A change breaks the JSON or YAML within a value.</summary>
    Syntax = 32,
}
