using System.Text;
using Moldau.Http;

namespace Moldau.Web;

/// <summary>Represents the fields in the query of a URL, or in the body of a form.</summary>
internal sealed class FormFields
{
    private readonly Dictionary<string, string> values = new(StringComparer.Ordinal);

    /// <summary>Reads the fields of a request.</summary>
    public FormFields(HttpRequest request)
    {
        string text = request.Method == "POST" ? Encoding.UTF8.GetString(request.Body.Span) : request.Query;
        foreach (string pair in text.Split('&', StringSplitOptions.RemoveEmptyEntries))
        {
            int equals = pair.IndexOf('=', StringComparison.Ordinal);
            string name = equals < 0 ? pair : pair[..equals];
            values[Decode(name)] = equals < 0 ? "" : Decode(pair[(equals + 1)..]);
        }
    }

    /// <summary>Gets the names of the fields.</summary>
    public IEnumerable<string> Names => values.Keys;

    /// <summary>Returns a field without blanks around it; empty if it is missing.</summary>
    public string this[string name] => Exact(name).Trim();

    /// <summary>Returns a field as it was typed; empty if it is missing. Browsers send the ends of lines as two characters.</summary>
    public string Exact(string name) => values.GetValueOrDefault(name, "").Replace("\r\n", "\n", StringComparison.Ordinal);

    /// <summary>Returns the address of the same page with other values for some fields. Empty fields are left out.</summary>
    public string With(params (string Name, string Value)[] changes)
    {
        Dictionary<string, string> changed = new(values, StringComparer.Ordinal);
        foreach ((string name, string value) in changes)
            changed[name] = value;
        IEnumerable<string> pairs = changed
            .Where(static field => field.Value.Length > 0)
            .Select(static field => $"{Uri.EscapeDataString(field.Key)}={Uri.EscapeDataString(field.Value)}");
        return $"?{string.Join('&', pairs)}";
    }

    private static string Decode(string text) => Uri.UnescapeDataString(text.Replace('+', ' '));
}
