using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text;
using Moldau.Client;
using Moldau.Protocol;
using Moldau.Web.Forms;

namespace Moldau.Web.Markup;

/// <summary>
/// Builds HTML. Only the literal parts of an interpolated string are markup: values are encoded, because keys, values and names are written
/// by strangers.
/// </summary>
internal sealed class Html
{
    private readonly StringBuilder text = new();
    private int top;

    /// <summary>Gets the name of the cluster; empty if it has none.</summary>
    public string Cluster { get; init; } = "";

    /// <summary>
    /// Gets the query of the page's address, from which links to other orders and time spans follow; null if it answers a form.
    /// </summary>
    public FormFields? Query { get; init; }

    /// <summary>Gets the name with which the reader has logged in; null where there are no logins.</summary>
    public string? Reader { get; init; }

    /// <summary>Gets the secret that the reader's forms send.</summary>
    public string FormToken { get; init; } = "";

    /// <summary>Gets a text that no other page has. Forms send it, so that a repetition can be told from a second, equal change.</summary>
    public string PageId { get; init; } = "";

    /// <summary>Gets the address of the page, to which its forms return.</summary>
    public string Address { get; init; } = "./";

    /// <summary>Gets what the form has done that has led to this page; null if none has.</summary>
    public Outcome? Outcome { get; init; }

    /// <summary>Gets or sets what is wrong with the form or search that the page shows; null if nothing is.</summary>
    public Mistake? Mistake { get; set; }

    /// <summary>Gets whether <see cref="Mistake"/> stands beside its field.</summary>
    public bool HasShownMistake { get; private set; }

    /// <summary>Gets the number of characters.</summary>
    public int Length => text.Length;

    /// <summary>Appends markup with encoded values.</summary>
    public Html Write([InterpolatedStringHandlerArgument("")] ref Content content) => this;

    /// <summary>Returns the mistake in a field, to be written within its label; null if it has none.</summary>
    public Mistake? MistakeIn(string field) => Mistake?.Field == field ? Mistake : null;

    /// <summary>Returns the attributes of a field's control, which has some only if the field has the mistake.</summary>
    public Validity ValidityOf(string field) => new(MistakeIn(field));

    /// <summary>
    /// Writes a part of a page. If the cluster refuses what it needs, the reader sees the reason in its place, and the other parts.
    /// </summary>
    public async Task TryAsync(Func<Task> part)
    {
        int before = text.Length;
        try
        {
            await part();
        }
        catch (KafkaException e)
        {
            text.Length = before;
            // The script reads the page again if the failure may pass.
            var retry = new Flag("data-retry", e.IsRetriable || e.Code == ErrorCode.BrokerNotAvailable);
            Write($"<p class=\"hint\"{retry}>This cannot be shown: {ErrorWords.In(e.Message)}</p>");
        }
    }

    /// <summary>Returns what a part of a page reads, for another part; null if it fails, which <see cref="TryAsync"/> then shows.</summary>
    public static async Task<T?> OrNullAsync<T>(Task<T> reading)
        where T : class
    {
        try
        {
            return await reading;
        }
        catch (KafkaException)
        {
            return null;
        }
    }

    /// <summary>Appends sentences that say what the page lacks.</summary>
    public void WriteGaps(IEnumerable<string> gaps)
    {
        foreach (string gap in gaps)
            Write($"<p class=\"missing\">{ErrorWords.In(gap)}</p>");
    }

    /// <summary>Appends a text in which backticks mark code.</summary>
    public void WriteWithCode(string sentences)
    {
        foreach ((int index, string part) in sentences.Split('`').Index())
        {
            if (index % 2 == 0)
                Write($"{part}");
            else
                Write($"<code>{part}</code>");
        }
    }

    /// <summary>Marks the present end as the place for <see cref="WriteAtTop"/>.</summary>
    public void MarkTop() => top = text.Length;

    /// <summary>Writes below the title what is known only at the end; if that was sent already, at the beginning of the rest.</summary>
    public void WriteAtTop(Action write)
    {
        string below = text.ToString(top, text.Length - top);
        text.Length = top;
        write();
        text.Append(below);
    }

    /// <summary>Returns the markup as UTF-8, and clears it.</summary>
    public byte[] Take()
    {
        byte[] bytes = Encoding.UTF8.GetBytes(text.ToString());
        text.Clear();
        top = 0;
        return bytes;
    }

    private void Encode(ReadOnlySpan<char> value)
    {
        foreach (char letter in value)
        {
            switch (letter)
            {
                case '<':
                    text.Append("&lt;");
                    break;
                case '>':
                    text.Append("&gt;");
                    break;
                case '&':
                    text.Append("&amp;");
                    break;
                case '"':
                    text.Append("&quot;");
                    break;
                case '\'':
                    text.Append("&#39;");
                    break;
                // Control characters have no place in HTML: they are shown as their symbols.
                case < ' ' and not ('\n' or '\t' or '\r'):
                    text.Append((char)(0x2400 + letter));
                    break;
                default:
                    text.Append(letter);
                    break;
            }
        }
    }

    /// <summary>The content of <see cref="Write"/>.</summary>
    [InterpolatedStringHandler]
    internal readonly ref struct Content
    {
        private readonly Html html;

        // The lengths go unused: StringBuilder.EnsureCapacity copies the last chunk, which makes a page quadratic in its tokens.
        [SuppressMessage("Style", "IDE0060", Justification = "The compiler passes them.")]
        public Content(int literalLength, int formattedCount, Html html) => this.html = html;

        /// <summary>Appends markup.</summary>
        public void AppendLiteral(string markup) => html.text.Append(markup);

        /// <summary>Appends a text, encoded.</summary>
        public void AppendFormatted(string? value) => html.Encode(value);

        /// <summary>Appends a number.</summary>
        public void AppendFormatted(long value) => html.text.Append(value.ToString(CultureInfo.InvariantCulture));

        /// <summary>Appends a number in a format, such as <c>N0</c>.</summary>
        public void AppendFormatted(double value, string format) => html.Encode(value.ToString(format, CultureInfo.InvariantCulture));

        /// <summary>Appends an attribute without a value, such as <c>selected</c>, if it is wanted.</summary>
        public void AppendFormatted(Flag flag)
        {
            if (flag.IsSet)
                html.text.Append(' ').Append(flag.Name);
        }

        /// <summary>Appends the attributes that mark a control as invalid and name the cause, if it has a mistake.</summary>
        public void AppendFormatted(Validity validity)
        {
            if (validity.Mistake is { } mistake)
                html.Write($" aria-invalid=\"true\" aria-describedby=\"{mistake.ElementId}\"");
        }

        /// <summary>Appends a mistake, if there is one.</summary>
        public void AppendFormatted(Mistake? mistake)
        {
            if (mistake is null)
                return;
            html.HasShownMistake = true;
            html.Write($"<span class=\"problem\" id=\"{mistake.ElementId}\" role=\"alert\">{mistake.Message}</span>");
        }
    }
}

/// <summary>Represents an attribute without a value.</summary>
/// <param name="Name">The name, which is a constant.</param>
/// <param name="IsSet">Whether the element has the attribute.</param>
internal readonly record struct Flag(string Name, bool IsSet);

/// <summary>Represents why a form or a search was refused.</summary>
/// <param name="Field">The field that is the cause; null if none is.</param>
/// <param name="Message">The reason, in words.</param>
internal sealed record Mistake(string? Field, string Message)
{
    /// <summary>Gets the id of the element that shows the message beside the field.</summary>
    public string ElementId => $"problem-{Field}";
}

/// <summary>Represents the attributes that tell a screen reader whether a control is invalid, and why.</summary>
/// <param name="Mistake">The mistake in the control's field; null if it has none.</param>
internal readonly record struct Validity(Mistake? Mistake);
