using Moldau.Configuration;
using Moldau.Metadata.Configuration;

namespace Moldau.Broker.Configuration;

/// <summary>Represents the part of the definition of a built-in service that its node needs (<see cref="NodeOptions.Services"/>).</summary>
/// <param name="Name">The name in the banner, the log and the memory budget.</param>
/// <param name="IsWanted">Returns whether a configuration asks for the service.</param>
internal abstract record ServiceSettings(string Name, Func<ConfigValues, bool> IsWanted)
{
    /// <summary>Gets whether the host has the code of the service.</summary>
    public abstract bool IsContained { get; }

    /// <summary>Gets its static keys; null if it has none that only it reads.</summary>
    public KeySection? Keys { get; init; }

    /// <summary>Gets the check at the start, which throws a <see cref="ConfigException"/> or adds warnings. It runs in all hosts.</summary>
    public Action<ConfigValues, ICollection<string>>? Check { get; init; }

    /// <summary>Gets the keys that new brokers inherit; null for none.</summary>
    public SettingGroup? Inherited { get; init; }

    /// <summary>Gets the action that adds the values in which brokers must not differ. They leave the node: never add a secret.</summary>
    public Action<ConfigValues, IDictionary<string, string>>? Compare { get; init; }

    /// <summary>Gets the percentage of the heap that it asks for, and the key of a size that the share limits; null for no share.</summary>
    public (int Percent, ConfigKey? Limits)? Memory { get; init; }

    /// <summary>Gets the key that must not be <c>true</c> in a host without the service, and why; null if there is none.</summary>
    public (ConfigKey<bool> Key, string Reason)? RefusedIfLacking { get; init; }

    /// <summary>Returns the keys of a node and of services.</summary>
    public static ConfigCatalog CatalogOf(IEnumerable<ServiceSettings> services) =>
        ConfigCatalog.Broker.With(services.Select(static each => each.Keys).OfType<KeySection>());

    /// <summary>Returns the error for a key that turns on a service that the host lacks; null if there is no such key.</summary>
    public static ConfigException? Objection(NodeOptions node, Func<ConfigKey<bool>, bool> isTrue) =>
        node
            .Services.Where(static each => !each.IsContained)
            .Select(each =>
                each.RefusedIfLacking is var (key, reason) && isTrue(key) ? new ConfigException(key.Name, "true", reason) : null
            )
            .FirstOrDefault(static found => found is not null);

    /// <summary>Returns whether the service runs with a configuration.</summary>
    public bool IsOn(ConfigValues values) => IsContained && IsWanted(values);
}
