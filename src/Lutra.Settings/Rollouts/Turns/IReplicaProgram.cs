namespace Lutra.Settings.Rollouts.Turns;

/// <summary>One run of the program that a replica restarts in its turn.</summary>
internal interface IReplicaProgram
{
    /// <summary>It may be replaced by a later reading of the same variables.</summary>
    SettingsVersion Settings { get; set; }

    /// <summary>Checks go on after a bad verdict, so this can still become true.</summary>
    bool IsReady { get; }

    bool HasExited { get; }
}
