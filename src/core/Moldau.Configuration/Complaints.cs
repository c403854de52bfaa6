namespace Moldau.Configuration;

/// <summary>Collects the errors in a configuration, so that all of them are reported together.</summary>
public sealed class Complaints
{
    private readonly List<ConfigException> all = [];
    private readonly HashSet<string> unreadable = new(StringComparer.Ordinal);

    /// <summary>Returns whether the value of one of the keys could not be parsed, so that checks that depend on it make no sense.</summary>
    public bool Concern(params ReadOnlySpan<string> keys)
    {
        foreach (string key in keys)
        {
            if (unreadable.Contains(key))
                return true;
        }

        return false;
    }

    /// <summary>Runs a check and records the <see cref="ConfigException"/> that it throws.</summary>
    public void Check(Action check)
    {
        try
        {
            check();
        }
        catch (ConfigException e)
        {
            Add(e);
        }
    }

    /// <summary>Records an error, unless the value of its key could not be parsed in the first place.</summary>
    public void Add(ConfigException complaint)
    {
        if (!unreadable.Contains(complaint.Key) && all.TrueForAll(one => one.Message != complaint.Message))
            all.Add(complaint);
    }

    /// <summary>Runs the parser of a value and records the <see cref="ConfigException"/> that it throws.</summary>
    public void CheckValue(Action parse)
    {
        try
        {
            parse();
        }
        catch (ConfigException e)
        {
            AddUnreadable(e);
        }
    }

    /// <summary>Records that the value of a key cannot be parsed.</summary>
    public void AddUnreadable(ConfigException complaint)
    {
        Add(complaint);
        unreadable.Add(complaint.Key);
    }

    /// <summary>Throws the recorded errors as one exception, if there are any.</summary>
    /// <exception cref="ConfigException">There are errors; the message lists each on its own line.</exception>
    public void ThrowIfAny()
    {
        if (all.Count > 0)
            throw ConfigException.Together(all);
    }
}
