namespace Moldau.Connect.Configuration;

/// <summary>Represents what is wrong with a key of a configuration.</summary>
/// <param name="Key">The key.</param>
/// <param name="Message">What is wrong, and what to do. It must contain no secret.</param>
/// <param name="IsWarning">Whether the configuration is accepted all the same.</param>
public sealed record ConfigProblem(string Key, string Message, bool IsWarning = false)
{
    /// <inheritdoc/>
    public override string ToString() => $"{Key}: {Message}";
}

/// <summary>Represents a configuration that cannot be used.</summary>
/// <param name="key">The key at fault.</param>
/// <param name="problem">What is wrong, and what to do. It must contain no secret.</param>
public sealed class ConfigException(string key, string problem) : ConnectException($"{key}: {problem}")
{
    /// <summary>Gets the key at fault.</summary>
    public string Key { get; } = key;

    /// <summary>Gets what is wrong, without the key.</summary>
    public string Problem { get; } = problem;
}
