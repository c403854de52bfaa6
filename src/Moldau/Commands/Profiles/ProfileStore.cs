using System.Text;
using System.Text.RegularExpressions;
using Moldau.Commands.Connecting;
using Moldau.Commands.Security;
using Moldau.Configuration;
using Moldau.Operations;
using Moldau.Output;
using Moldau.Protocol;

namespace Moldau.Commands.Profiles;

/// <summary>
/// Stores the client properties of clusters in the user's configuration folder: a properties file for each profile, which only its owner can
/// read, and a file with the name of the profile in use.
/// </summary>
internal sealed partial class ProfileStore
{
    private const string Extension = ".properties",
        JaasKey = "sasl.jaas.config";

    private readonly string folder;

    private ProfileStore(string folder) => this.folder = folder;

    /// <summary>Gets the name of the profile that commands use by default; null if there is none.</summary>
    public string? InUse => File.Exists(InUsePath) && File.ReadAllText(InUsePath).Trim() is { Length: > 0 } name ? name : null;

    private string InUsePath => At("profile");

    private string ProfileFolder => At("profiles");

    /// <summary>Opens the store of the current user. It is empty for a user without a home directory.</summary>
    public static ProfileStore Open()
    {
        string settings = Environment.GetFolderPath(Environment.SpecialFolder.ApplicationData, Environment.SpecialFolderOption.DoNotVerify);
        return new(settings.Length == 0 ? "" : Path.Join(settings, "moldau"));
    }

    /// <summary>Returns whether a value takes something from the environment.</summary>
    public static bool HasReference(string value) => Placeholder().IsMatch(value);

    /// <summary>Returns client properties with the value of the environment variable in the place of each <c>${env:NAME}</c>.</summary>
    /// <exception cref="ConfigException">A variable is missing.</exception>
    public static Dictionary<string, string> Resolve(Dictionary<string, string> properties) =>
        properties.ToDictionary(static pair => pair.Key, static pair => Placeholder().Replace(pair.Value, match => ValueOf(match, pair)));

    /// <summary>Returns the names of all profiles in order.</summary>
    public string[] Names() =>
        Directory.Exists(ProfileFolder)
            ?
            [
                .. Directory
                    .EnumerateFiles(ProfileFolder, "*" + Extension)
                    .Select(static path => Path.GetFileNameWithoutExtension(path))
                    .Where(static name => ValidName().IsMatch(name))
                    .Order(StringComparer.Ordinal),
            ]
            : [];

    /// <summary>Returns the path of a profile's file.</summary>
    /// <exception cref="UsageException">The name cannot be that of a file.</exception>
    public string PathOf(string name) =>
        ValidName().IsMatch(name)
            ? At("profiles", name + Extension)
            : throw new UsageException(
                $"profile '{name}': a name has up to 100 letters, digits, '-', '_' and '.', and begins with a letter or digit"
            );

    /// <summary>Returns whether a profile exists.</summary>
    public bool Has(string name) => File.Exists(PathOf(name));

    /// <summary>Returns the properties of a profile. <c>${env:NAME}</c> in a value stands for an environment variable.</summary>
    /// <exception cref="UsageException">There is no such profile.</exception>
    /// <exception cref="ConfigException">The file is malformed, or a variable is missing.</exception>
    public Dictionary<string, string> Read(string name) => Resolve(ReadStored(name));

    /// <summary>Returns the properties of a profile as they were saved.</summary>
    /// <inheritdoc cref="Read" path="/exception"/>
    public Dictionary<string, string> ReadStored(string name)
    {
        string path = PathOf(name);
        if (!File.Exists(path))
            throw Unknown(name);
        if (PrivateFiles.RepairOf(path) is { } repair)
            Terminal.Warning($"{path} can be read by other users, who may find a password in it: {repair}");
        try
        {
            return PropertiesText.Parse(File.ReadAllText(path)).ToDictionary(StringComparer.Ordinal);
        }
        catch (FormatException e)
        {
            throw ConfigException.Malformed($"{path}: {e.Message}");
        }
    }

    /// <summary>Saves a profile, and replaces one with the same name.</summary>
    public void Write(string name, IEnumerable<KeyValuePair<string, string>> properties)
    {
        if (folder.Length == 0)
            throw new UsageException("there is no folder for profiles: set HOME or XDG_CONFIG_HOME");
        string path = PathOf(name),
            next = $"{path}.{Environment.ProcessId}";
        PrivateFiles.CreateDirectory(folder);
        PrivateFiles.CreateDirectory(ProfileFolder);
        var text = new StringBuilder();
        foreach ((string key, string value) in properties.OrderBy(static pair => pair.Key, StringComparer.Ordinal))
            text.Append(key).Append('=').Append(Escape(value)).Append('\n');
        File.Delete(next);
        PrivateFiles.Write(next, text.ToString());
        File.Move(next, path, overwrite: true);
    }

    /// <summary>Makes a profile the default of all commands; null for none.</summary>
    /// <exception cref="UsageException">There is no such profile.</exception>
    public void Use(string? name)
    {
        if (name is null)
        {
            File.Delete(InUsePath);
            return;
        }

        if (!Has(name))
            throw Unknown(name);
        File.WriteAllText(InUsePath, name + "\n");
    }

    /// <summary>Deletes a profile. If it was in use, none is afterwards.</summary>
    /// <exception cref="UsageException">There is no such profile.</exception>
    public void Remove(string name, bool isDryRun = false)
    {
        if (!Has(name))
            throw Unknown(name);
        if (isDryRun)
            return;
        File.Delete(PathOf(name));
        if (InUse == name)
            Use(null);
    }

    // No file has the empty path.
    private string At(params ReadOnlySpan<string?> names) => folder.Length == 0 ? "" : Path.Join([folder, .. names]);

    private static string ValueOf(Match placeholder, KeyValuePair<string, string> property)
    {
        string variable = placeholder.Groups[1].Value;
        string value = ConnectionOptions.Variable(variable)
            ?? throw ConfigException.Unresolved(property.Key, placeholder.Value, $"the environment variable {variable} is not set");
        // A password inside a login module stands between quotes.
        return property.Key == JaasKey && placeholder.Length < property.Value.Length ? LoginModules.Escape(value) : value;
    }

    private UsageException Unknown(string name)
    {
        string[] names = Names();
        string? nearest = NearestName.Among(names, name);
        return new UsageException(
            $"there is no profile '{name}'"
                + (
                    nearest is not null ? $"; did you mean '{nearest}'?"
                    : names.Length > 0 ? $"; there are {string.Join(", ", names)}"
                    : "; to save one: moldau profile add NAME --bootstrap HOST:PORT"
                )
        );
    }

    // In the format of Java, a backslash escapes, and blanks at the start of a value do not belong to it.
    private static string Escape(string value)
    {
        string escaped = value
            .Replace("\\", "\\\\", StringComparison.Ordinal)
            .Replace("\n", "\\n", StringComparison.Ordinal)
            .Replace("\r", "\\r", StringComparison.Ordinal)
            .Replace("\t", "\\t", StringComparison.Ordinal)
            .Replace("\f", "\\f", StringComparison.Ordinal);
        return escaped.StartsWith(' ') ? "\\" + escaped : escaped;
    }

    [GeneratedRegex(@"\A[A-Za-z0-9][A-Za-z0-9._-]{0,99}\z")]
    private static partial Regex ValidName();

    [GeneratedRegex(@"\$\{env:([^}]+)\}")]
    private static partial Regex Placeholder();
}
