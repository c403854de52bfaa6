namespace Moldau.Metadata.Configuration;

/// <summary>Creates the <see cref="KeyTraits"/> of declarations in short form.</summary>
public static class Traits
{
    public static KeyTraits High(UpdateMode mode, string documentation) =>
        new(documentation, Importance.High, mode, false, false, KeyEffect.InForce, []);

    public static KeyTraits Medium(UpdateMode mode, string documentation) =>
        new(documentation, Importance.Medium, mode, false, false, KeyEffect.InForce, []);

    public static KeyTraits Low(UpdateMode mode, string documentation) =>
        new(documentation, Importance.Low, mode, false, false, KeyEffect.InForce, []);

    /// <summary>Returns the traits of a topic key with the broker keys that it falls back to.</summary>
    public static KeyTraits Topic(string documentation, params string[] brokerKeys) =>
        new(documentation, Importance.Medium, UpdateMode.ClusterWide, false, false, KeyEffect.InForce, brokerKeys);

    /// <summary>Marks a key that Kafka leaves out of its documentation.</summary>
    public static KeyTraits Internal(this KeyTraits traits) => traits with { IsInternal = true };

    /// <summary>Marks a key that Apache Kafka does not have, and that DescribeConfigs therefore lists only if it is set.</summary>
    public static KeyTraits Extension(this KeyTraits traits) => traits with { IsExtension = true };

    /// <summary>Sets the broker key that a group key falls back to.</summary>
    public static KeyTraits From(this KeyTraits traits, string brokerKey) => traits with { BrokerKeys = [brokerKey] };

    /// <summary>Marks a key without default, which must be set.</summary>
    public static KeyTraits Required(this KeyTraits traits) => traits with { IsRequired = true };

    /// <summary>Marks a key that Moldau does not need. It is accepted with a warning.</summary>
    public static KeyTraits NoEffect(this KeyTraits traits) => traits with { Effect = KeyEffect.None };

    /// <summary>Marks a key whose feature is missing. It is accepted with a warning.</summary>
    public static KeyTraits NotYet(this KeyTraits traits) => traits with { Effect = KeyEffect.NotYet };
}
