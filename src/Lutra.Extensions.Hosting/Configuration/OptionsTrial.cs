using Lutra.Settings.Documents;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Values = System.Collections.Generic.Dictionary<string, string?>;

namespace Lutra.Extensions.Hosting.Configuration;

/// <summary>
/// Tries settings on all options that a host binds to its configuration. Settings are refused only if some options get less far with them
/// than with the settings before: through their steps of binding, then through validation. So options that cannot be created outside a
/// request stop nothing. Only the thread of the trial sees the settings, so the application never reads refused ones.
/// </summary>
internal sealed class OptionsTrial(IServiceProvider services, IEnumerable<ServiceDescriptor> registered)
{
    private const int FaultsMax = 5;

    // Not an AsyncLocal, which would flow into the timers and tasks that a Configure delegate starts.
    [ThreadStatic]
    private static Candidate[]? shown;

    private readonly Lazy<OptionsProbe[]> probes = new(() => [.. DependentOptions(registered).Select(OptionsProbe.Of)]);

    private readonly Lazy<ILookup<Type, ServiceDescriptor>> described =
        new(() => registered.Where(each => !each.IsKeyedService).ToLookup(each => each.ServiceType));

    /// <summary>Held for each change of a provider of this host, because a verdict depends on the settings of all.</summary>
    public Lock Gate { get; } = new();

    /// <summary>The providers that use this trial. Guarded by <see cref="Gate"/>.</summary>
    public List<LutraConfigurationProvider> Providers { get; } = [];

    /// <summary>What a provider must show to this thread instead of its own data; null outside a trial.</summary>
    public static ConfigurationProvider? CandidateOf(IConfigurationProvider provider) =>
        shown?.FirstOrDefault(each => each.Owner == provider);

    /// <summary>Reads something that the host may keep, and that must therefore not see the settings on trial.</summary>
    public static T Outside<T>(Func<T> read)
    {
        (var candidates, shown) = (shown, null);
        try
        {
            return read();
        }
        finally
        {
            shown = candidates;
        }
    }

    /// <summary>Says which settings the options refuse, without their values; null if there are none.</summary>
    /// <param name="before">The earlier settings. The options must get as far as with each of them.</param>
    /// <param name="isRunning">Whether the application may have read options already.</param>
    /// <param name="usesServices">Whether to run the steps that take a service, which may lack a request or not be ready yet.</param>
    public string? FaultOf(LutraConfigurationProvider provider, Values settings, Values[] before, bool isRunning, bool usesServices)
    {
        string[] faults = [.. Subjects(isRunning, usesServices).Select(each => FaultOf(each, new(provider, settings), before))
            .OfType<string>().Take(FaultsMax)];
        return faults.Length > 0 ? string.Join(' ', faults) : null;
    }

    /// <summary>Whether all options get as far with the settings of several providers as with the published ones.</summary>
    public bool Accepts(Candidate[] together) =>
        Subjects(isRunning: true, usesServices: true).All(subject => Try(subject).Progress <= Try(subject, together).Progress);

    /// <summary>The options that are bound to the configuration, and validated ones that are computed with services.</summary>
    private static IEnumerable<Type> DependentOptions(IEnumerable<ServiceDescriptor> all)
    {
        var withServices = all.Where(each => each.Lifetime == ServiceLifetime.Transient);
        var computed = Arguments(withServices, typeof(IConfigureOptions<>)).Union(Arguments(withServices, typeof(IPostConfigureOptions<>)));
        return Arguments(all, typeof(IOptionsChangeTokenSource<>)).Union(computed.Intersect(Arguments(all, typeof(IValidateOptions<>))));

        static IEnumerable<Type> Arguments(IEnumerable<ServiceDescriptor> services, Type generic) =>
            from service in services
            where service.ServiceType.IsConstructedGenericType && service.ServiceType.GetGenericTypeDefinition() == generic
            select service.ServiceType.GenericTypeArguments[0];
    }

    private IEnumerable<Subject> Subjects(bool isRunning, bool usesServices) =>
        from probe in probes.Value
        from name in probe.NamesIn(services)
        select new Subject(probe, name, isRunning, usesServices);

    private string? FaultOf(Subject subject, Candidate candidate, Values[] before)
    {
        // This comes first, so that a singleton which the options need is not created from a candidate, and does not keep it.
        Try(subject);
        var outcome = Try(subject, candidate);
        if (outcome.Failure is null || Array.Find(before, GetsFurther) is not { } better)
            return null;

        // The messages of binders and validators may quote a secret.
        var setting = SettingNames.Quote(CauseOf(subject, better, candidate, outcome.Failure));
        var options = subject.Name.Length > 0 ? $"{subject.Probe.TypeName} '{subject.Name}'" : subject.Probe.TypeName;
        return outcome.Failure is OptionsValidationException
            ? $"The setting {setting} fails the validation of {options}."
            : $"The setting {setting} cannot be bound to {options}.";

        bool GetsFurther(Values earlier) =>
            Changes(earlier, candidate.Settings).Length > 0 && Try(subject, candidate.With(earlier)).Progress > outcome.Progress;
    }

    private static string[] Changes(Values before, Values after) => [.. after.Keys.Union(before.Keys, StringComparer.OrdinalIgnoreCase)
        .Where(name => before.GetValueOrDefault(name) != after.GetValueOrDefault(name))];

    /// <summary>Bisects the changes for one with which the failure appears.</summary>
    private string CauseOf(Subject subject, Values good, Candidate bad, Exception failure)
    {
        var changed = Changes(good, bad.Settings);

        // The failure does not appear with the first "innocent" changes, and does with the first "guilty" ones.
        var (innocent, guilty) = (0, changed.Length);
        while (guilty - innocent > 1)
        {
            var middle = (innocent + guilty) / 2;
            var mixed = new Values(good, StringComparer.OrdinalIgnoreCase);
            foreach (var name in changed[..middle])
            {
                mixed.Remove(name);
                if (bad.Settings.TryGetValue(name, out var value))
                    mixed[name] = value;
            }

            (innocent, guilty) = Try(subject, bad.With(mixed)).Failure?.Message == failure.Message ? (innocent, middle) : (middle, guilty);
        }

        return changed[innocent];
    }

    /// <param name="candidates">All other providers show their published settings.</param>
    private Outcome Try(Subject subject, params Candidate[] candidates)
    {
        var steps = 0;
        var scope = services.CreateAsyncScope();
        try
        {
            shown = candidates;
            var restarted = new TrialServices(scope.ServiceProvider, described.Value, isRunning: false);
            subject.Probe.Create(restarted, subject.Name, () => steps++, subject.UsesServices);
            if (subject.IsRunning)
                subject.Probe.Create(new(scope.ServiceProvider, described.Value, isRunning: true), subject.Name, () => steps++);
            return new(int.MaxValue, Failure: null);
        }
        catch (Exception failure) when (failure is not ObjectDisposedException)
        {
            return new(failure is OptionsValidationException ? steps + 1 : steps, failure);
        }
        finally
        {
            shown = null;
            scope.DisposeAsync().AsTask().GetAwaiter().GetResult();
        }
    }

    /// <summary>The options of one type and name.</summary>
    /// <param name="IsRunning">Whether the application may have read options already.</param>
    private sealed record Subject(OptionsProbe Probe, string Name, bool IsRunning, bool UsesServices);

    /// <param name="Progress">Greater for options that got further.</param>
    private readonly record struct Outcome(int Progress, Exception? Failure);

    /// <summary>The settings that a provider shows during a trial.</summary>
    public sealed class Candidate : ConfigurationProvider
    {
        public Candidate(LutraConfigurationProvider owner, Values settings) => (Owner, Settings, Data) = (owner, settings, settings);

        public LutraConfigurationProvider Owner { get; }

        public Values Settings { get; }

        public Candidate With(Values settings) => new(Owner, settings);
    }
}
