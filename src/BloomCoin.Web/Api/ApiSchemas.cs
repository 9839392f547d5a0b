using System.Globalization;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;
using BloomCoin.Abstractions;
using Microsoft.AspNetCore.Http.Metadata;
using Microsoft.AspNetCore.OpenApi;
using Microsoft.OpenApi;

namespace BloomCoin.Web.Api;

/// <summary>Corrects the generated OpenAPI document where the types of the answers do not say what the node sends.</summary>
internal static class ApiSchemas
{
    /// <summary>The properties whose text is one of a fixed set.</summary>
    private static readonly Dictionary<(Type Record, string Property), string[]> Choices = new()
    {
        [(typeof(PaymentEventFacts), "state")] = ["pending", "in_block", "final", "undone", "start"],
        [(typeof(OrderStatusFacts), "state")] = ["unknown", "open", "paid", "cancelled", "partly_paid"],
        [(typeof(PaceFacts), "state")] = ["idle", "working", "stalled"],
        [(typeof(HeaderFacts), "branch")] = ["best", "side"],
        [(typeof(SearchFacts), "kind")] = ["block", "transaction", "address", "peer"],
        [(typeof(HealthFacts), "status")] = ["Healthy", "Degraded", "Unhealthy"],
        [(typeof(SubmissionFacts), "outcome")] = Enum.GetNames<SubmitOutcome>(),
        [(typeof(SubmissionFacts), RefusalCause.Field)] = [RefusalCause.MissingInput, RefusalCause.WrongSigners],
    };

    /// <summary>The operations that answer a matching If-None-Match with 304.</summary>
    private static readonly string[] WithEntityTag = ["getTip", "getBlock", "getBlockBytes"];

    public static void Configure(OpenApiOptions options)
    {
        options.AddSchemaTransformer((schema, context, _) =>
        {
            if (context.JsonTypeInfo.Kind == JsonTypeInfoKind.Object) Correct(schema, context.JsonTypeInfo);
            return Task.CompletedTask;
        });
        options.AddOperationTransformer((operation, context, _) =>
        {
            AddResponses(operation, context);
            DescribeParameters(operation);
            return Task.CompletedTask;
        });
        options.AddDocumentTransformer((document, _, _) =>
        {
            DescribeProblems(document);
            return Task.CompletedTask;
        });
    }

    private static void Correct(OpenApiSchema schema, JsonTypeInfo type)
    {
        foreach (var property in type.Properties)
        {
            if (property.IsGetNullable) schema.Required?.Remove(property.Name);   // a property without a value is omitted
            if (Choices.TryGetValue((type.Type, property.Name), out var values) && schema.Properties?[property.Name] is OpenApiSchema text)
                text.Enum = List(values);
        }
    }

    /// <summary>Describes the parameters that routes take as text, so that they can say what they accept.</summary>
    private static void DescribeParameters(OpenApiOperation operation)
    {
        foreach (var parameter in operation.Parameters ?? [])
        {
            if (parameter.Schema is not OpenApiSchema schema) continue;
            var place = (operation.OperationId, parameter.Name);
            if (place is ("listPeers", "sort")) schema.Type = JsonSchemaType.String | JsonSchemaType.Integer;
            if (place is ("exportPayments", "after"))
                (schema.Type, schema.Minimum) = (JsonSchemaType.String | JsonSchemaType.Integer, "-1");
            if (place is ("exportStatement" or "exportHistory" or "exportPayments", "from" or "to") or ("getBalanceAt", "at"))
                schema.Format = "date";
        }
    }

    private static void AddResponses(OpenApiOperation operation, OpenApiOperationTransformerContext context)
    {
        if (operation.Responses is not { } responses) return;
        if (WithEntityTag.Contains(operation.OperationId, StringComparer.Ordinal))
            responses.TryAdd("304", new OpenApiResponse { Description = "Not Modified" });

        // The generator omits the content of answers that have no C# type: tables, images and bytes.
        foreach (var answer in context.Description.ActionDescriptor.EndpointMetadata.OfType<IProducesResponseTypeMetadata>())
        {
            if (responses[answer.StatusCode.ToString(CultureInfo.InvariantCulture)] is not OpenApiResponse response) continue;
            response.Content ??= new Dictionary<string, OpenApiMediaType>(StringComparer.Ordinal);
            foreach (var type in answer.ContentTypes) response.Content.TryAdd(type, new OpenApiMediaType());
        }

        AddCause(responses, "503");
        if (operation.OperationId == "submitTransaction") AddCause(responses, "422");

        var problem = new OpenApiMediaType { Schema = new OpenApiSchemaReference("ProblemDetails", context.Document) };
        responses.TryAdd("default", new OpenApiResponse
        {
            Description = "Another error, such as a missing token or a wrong Content-Type",
            Content = new Dictionary<string, OpenApiMediaType>(StringComparer.Ordinal) { ["application/problem+json"] = problem },
        });
    }

    private static void AddCause(OpenApiResponses responses, string status)
    {
        if (!responses.TryGetValue(status, out var found) || found is not OpenApiResponse response) return;
        response.Headers ??= new Dictionary<string, IOpenApiHeader>(StringComparer.Ordinal);
        response.Headers[RefusalCause.Header] = new OpenApiHeader { Schema = DescribeCause() };
    }

    private static OpenApiSchema DescribeCause() => new()
    {
        Type = JsonSchemaType.String,
        Enum = List([RefusalCause.Busy, RefusalCause.MissingInput, RefusalCause.WrongSigners, RefusalCause.PositionGone]),
        Description = "Why the request was refused. `busy`: the node has not carried it out. `missing_input`: the transaction spends "
            + "an output that this node does not know; submit its parent, or repeat it. `wrong_signers`: the payer has other "
            + "signers on this node; look them up, and sign again. `position_gone`: the node has another final block at the "
            + "height of the position.",
    };

    /// <summary>Adds the members of <see cref="ProblemFacts"/> that routes send as extensions of the problem details.</summary>
    private static void DescribeProblems(OpenApiDocument document)
    {
        var properties = document.Components!.Schemas!["ProblemDetails"].Properties!;
        properties["outcome"] = new OpenApiSchema
        {
            Type = JsonSchemaType.String,
            Enum = List(Enum.GetNames<SubmitOutcome>()),
            Description = "Why a transaction was rejected.",
        };
        properties[RefusalCause.Field] = DescribeCause();
        properties["rule"] = Of(JsonSchemaType.Integer, "The rule that a block or transaction breaks; 0 if it breaks none.");
        properties["height"] = Of(JsonSchemaType.Integer | JsonSchemaType.Null, "The height of the block that an import has rejected.");
        properties["rival"] = new OpenApiSchemaReference(nameof(BlockPlaceFacts), document)
        {
            Description = "The block that spends an output of a rejected transaction in another one.",
        };
        properties["right"] = Of(JsonSchemaType.String, "The right that the request needs and its token lacks.");
        properties["errors"] = Of(JsonSchemaType.Object, "What is wrong with each parameter that is out of range.");
        properties["trace_id"] = Of(JsonSchemaType.String, "Identifies the request in the node's traces.");

        static OpenApiSchema Of(JsonSchemaType type, string description) => new() { Type = type, Description = description };
    }

    private static List<JsonNode> List(string[] values) => [.. values.Select(value => (JsonNode)value)];
}
