using Microsoft.Extensions.Logging;
using Moldau.Client;
using Moldau.Client.Clusters;
using Moldau.Http;
using Moldau.Operations.Checks;
using Moldau.Web.Markup;
using Moldau.Web.Pages;
using Moldau.Web.Visitors;

namespace Moldau.Web.Forms;

/// <summary>
/// Represents a form that was sent. Its action reads the fields, calls <see cref="CheckAsync"/>, makes the change, and returns
/// <see cref="ReadBackAsync"/>.
/// </summary>
internal sealed class FormRequest : PageRequest
{
    /// <summary>The field with the consent to the warnings.</summary>
    public const string Accepted = "accepted";

    /// <summary>The field with the id of the page that had the form.</summary>
    public const string Once = "once";

    /// <summary>The subject with the id that a topic had when its page was written.</summary>
    public const string TopicId = "topic-id";

    private static readonly TimeSpan LongestReadBack = TimeSpan.FromSeconds(5),
        ReadBackPause = TimeSpan.FromMilliseconds(50);

    private readonly Visitor visitor;
    private readonly List<string> remarks = [];

    /// <summary>Initializes the request.</summary>
    public FormRequest(Form form, HttpRequest request, Visitor visitor)
        : base(request, visitor)
    {
        Form = form;
        this.visitor = visitor;
    }

    public Form Form { get; }

    /// <summary>Gets the log of the console.</summary>
    public required ILogger Logger { get; init; }

    /// <summary>Gets the check whose warnings are shown with the outcome.</summary>
    public ChangeCheck Afterwards => new(visitor.PromptCluster, remarks.Add, remarks.Add);

    /// <summary>Gets a text that only a repetition of this request has too; null if the form has no page.</summary>
    public string? Identity =>
        this[Once].Length == 0 ? null : Form.Digest([this[Once], Form.Path, .. Form.Fields.Select(each => Exact(each.Name))]);

    // Consent is given for these values. It is a part of a page, so passwords are left out.
    private string Consent =>
        Form.Digest([Form.Path, .. Form.Fields.Where(static each => each.Kind != FieldKind.Password).Select(each => Exact(each.Name))]);

    /// <summary>Runs the checks of a change, unless the reader has accepted their warnings. They do not wait for a silent broker.</summary>
    /// <exception cref="UnacceptedException">They have warnings.</exception>
    public async Task CheckAsync(Func<ChangeCheck, Task> checks)
    {
        if (this[Accepted] == Consent)
            return;
        List<string> warnings =
        [
            .. from each in Form.Fields
            where each.IsName && Exact(each.Name) != this[each.Name]
            select $"'{Names.Shown(Exact(each.Name))}' begins or ends with a blank, which is a part of the name",
        ];
        await checks(new ChangeCheck(visitor.PromptCluster, warnings.Add, warnings.Add));
        if (warnings.Count > 0)
            throw new UnacceptedException(warnings, Consent);
    }

    /// <summary>Returns a required field that the reader has typed once more, to confirm a change that cannot be undone.</summary>
    /// <exception cref="PageException">It is missing, or the reader has typed something else.</exception>
    public string Confirmed(string name)
    {
        string text = Required(name),
            typed = this[Field.Confirmed];
        // Nobody can type what cannot be seen, and the subject does not depend on this field.
        bool isConfirmed = typed == Names.Shown(text) || Names.Visible(typed) == Names.Visible(text);
        return isConfirmed && Exact(Field.Confirmed).Length > 0 ? text : throw Mistake(Field.Confirmed, $"Type {Names.Shown(text)} here.");
    }

    /// <summary>Returns the value of a choice; that of its first option if it is missing.</summary>
    /// <exception cref="PageException">It is none of the options.</exception>
    public string Chosen(Field choice)
    {
        string value = this[choice.Name];
        if (value.Length == 0)
            return choice.Options[0].Value;
        string offered = string.Join(", ", choice.Options.Select(static each => each.Value).Where(static each => each.Length > 0));
        return choice.Options.Any(each => each.Value == value)
            ? value
            : throw Mistake(choice.Name, $"{choice.Label} has to be one of {offered}, not '{value}'.");
    }

    /// <summary>Finds the topic that a field names.</summary>
    /// <exception cref="PageException">There is none, or it is not the one that the page has shown.</exception>
    public async Task<TopicMetadata> FindTopicAsync(string name = "topic")
    {
        TopicMetadata topic = await RecordSelection.FindTopicAsync(Cluster, Required(name), name);
        if (name == "topic" && this[TopicId] is { Length: > 0 } shown && shown != $"{topic.Id}")
            throw new PageException(409, $"Topic '{topic.Name}' was deleted and created again since this page was read. Reload the page.");
        return topic;
    }

    /// <summary>Returns the outcome when the cluster shows the result of the change, or has not within some seconds.</summary>
    /// <param name="address">The page that shows the result.</param>
    /// <param name="text">The result, as a sentence.</param>
    /// <param name="isShown">Returns whether the cluster shows it. Brokers learn of a change a moment after the controller.</param>
    public async Task<Outcome> ReadBackAsync(string address, string text, Func<Task<bool>> isShown)
    {
        var outcome = new Outcome(address, text) { Warnings = remarks };
        long begun = Cluster.Time.GetTimestamp();
        try
        {
            while (Cluster.Time.GetElapsedTime(begun) < LongestReadBack)
            {
                if (await isShown())
                    return outcome;
                await Task.Delay(ReadBackPause, Cluster.Time, Cluster.Cancellation);
            }

            remarks.Add($"the result has not shown within {LongestReadBack.Seconds} s");
        }
        catch (KafkaException e)
        {
            remarks.Add($"the result cannot be read back: {e.Message.TrimEnd('.')}");
        }

        return outcome with
        {
            IsConfirmed = false,
        };
    }

    /// <inheritdoc/>
    protected override string LabelOf(string name) => Form.Find(name) is { Label: { Length: > 0 } label } ? label : base.LabelOf(name);
}
