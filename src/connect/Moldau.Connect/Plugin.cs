using Moldau.Connect.Configuration;

namespace Moldau.Connect;

/// <summary>The kinds of plug-ins.</summary>
[Flags]
public enum PluginKind
{
    /// <summary>A source connector.</summary>
    Source = 1,

    /// <summary>A sink connector.</summary>
    Sink = 2,

    /// <summary>A connector of either kind.</summary>
    Connector = Source | Sink,

    /// <summary>A converter of keys and values.</summary>
    Converter = 4,

    /// <summary>A converter of headers.</summary>
    HeaderConverter = 8,

    /// <summary>A transformation.</summary>
    Transformation = 16,

    /// <summary>A predicate.</summary>
    Predicate = 32,
}

/// <summary>Describes a class that configurations can name.</summary>
public sealed class Plugin
{
    internal Plugin(string className, PluginKind kind, ConfigDef config, Delegate factory)
    {
        ClassName = className;
        Kind = kind;
        Config = config;
        Factory = factory;
    }

    /// <summary>Gets the full name.</summary>
    public string ClassName { get; }

    /// <summary>Gets the one kind of the plug-in. A converter that also serves headers is registered twice.</summary>
    public PluginKind Kind { get; }

    /// <summary>Gets the keys.</summary>
    public ConfigDef Config { get; }

    /// <summary>Gets the version of a connector. Other plug-ins have none.</summary>
    public string? Version { get; internal init; }

    internal Delegate Factory { get; }

    internal bool HasAlias(string name)
    {
        string simple = ClassName[(ClassName.LastIndexOf('.') + 1)..];
        return simple == name || simple == name + (PluginKind.Connector.HasFlag(Kind) ? "Connector" : Kind.ToString());
    }
}
