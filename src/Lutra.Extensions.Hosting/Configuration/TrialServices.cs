using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

namespace Lutra.Extensions.Hosting.Configuration;

/// <summary>
/// The host's services for one trial of options that are configured or validated with other options. The host's own caches would show
/// only the old values of those, or keep new ones that are then refused.
/// </summary>
/// <param name="isRunning">Whether the other options keep their values, as they may during a reload, or are new, as after a restart.</param>
internal sealed class TrialServices(IServiceProvider scope, ILookup<Type, ServiceDescriptor> registered, bool isRunning)
    : IKeyedServiceProvider
{
    private static readonly Type[] Accessors = [typeof(IOptions<>), typeof(IOptionsMonitor<>), typeof(IOptionsSnapshot<>)];

    private readonly Dictionary<Type, object> accessors = [];

    public IServiceProvider Scope => scope;

    public bool IsRunning => isRunning;

    public object? GetService(Type serviceType)
    {
        if (!IsAccessor(serviceType))
            return serviceType == typeof(IServiceProvider) ? this : scope.GetService(serviceType);
        if (!accessors.TryGetValue(serviceType, out var accessor))
        {
            var probe = OptionsProbe.Of(serviceType.GenericTypeArguments[0]);
            accessors[serviceType] = accessor = probe.AccessorFor(this, serviceType.GetGenericTypeDefinition());
        }

        return accessor;
    }

    public object? GetKeyedService(Type serviceType, object? serviceKey) =>
        (scope as IKeyedServiceProvider)?.GetKeyedService(serviceType, serviceKey);

    public object GetRequiredKeyedService(Type serviceType, object? serviceKey) => scope.GetRequiredKeyedService(serviceType, serviceKey);

    /// <summary>The host's services of a type. Those that may take options are created again, with the options of this trial.</summary>
    public IEnumerable<T> All<T>()
    {
        // Open generic registrations would mix with these in an unknown order.
        var (own, described) = (OptionsTrial.Outside(() => scope.GetServices<T>().ToArray()), registered[typeof(T)].ToArray());
        return own.Length == described.Length ? [.. own.Zip(described, (service, each) => (T?)CreateAgain(each) ?? service)] : own;
    }

    /// <summary>Whether a step or a validator of options takes a service other than the configuration and other options.</summary>
    [UnconditionalSuppressMessage("Trimming", "IL2075", Justification = "A step whose constructors are hidden counts as taking none.")]
    public static bool TakesServices(object step) => step.GetType().GetConstructors()
        .SelectMany(constructor => constructor.GetParameters(), (_, parameter) => parameter.ParameterType)
        .Any(type => !IsAccessor(type) && !type.IsValueType && type != typeof(string)
            && !type.IsAssignableTo(typeof(Delegate)) && !type.IsAssignableTo(typeof(IConfiguration)));

    private static bool IsAccessor(Type type) => type.IsConstructedGenericType && Accessors.Contains(type.GetGenericTypeDefinition());

    private object? CreateAgain(ServiceDescriptor service)
    {
        if (service.ImplementationType is not { } type)
            return service.Lifetime == ServiceLifetime.Transient ? service.ImplementationFactory?.Invoke(this) : null;
        var parameters = type.GetConstructors().SelectMany(constructor => constructor.GetParameters());
        return parameters.Any(each => IsAccessor(each.ParameterType)) ? ActivatorUtilities.CreateInstance(this, type) : null;
    }
}
