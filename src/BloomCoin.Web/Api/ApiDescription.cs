using System.Text;
using Microsoft.AspNetCore.OpenApi;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.OpenApi;

namespace BloomCoin.Web.Api;

/// <summary>/openapi/v1.json, and /api, a page to read it and to try the API. The page is part of the executable and loads nothing from other sites.</summary>
internal static class ApiDescription
{
    private const string Page = "api", Scheme = "token";

    /// <summary>Swagger UI sets style attributes and embeds its images.</summary>
    private const string Policy = "default-src 'none'; script-src 'self'; style-src 'self' 'unsafe-inline'; img-src 'self' data:; connect-src 'self'; base-uri 'none'; frame-ancestors 'none'";

    /// <summary>Makes the page fit a phone, and hides Swagger's bar and the choice of a server, because there is only one.</summary>
    private const string Head = """
        <meta name="viewport" content="width=device-width, initial-scale=1">
        <style>
          .swagger-ui .topbar, .swagger-ui .servers-title, .swagger-ui .servers { display: none !important }
          .swagger-ui .responses-inner { overflow-x: auto }
          body > nav { padding: 14px 20px; background: #1b1b1b; font: 600 16px sans-serif }
          body > nav a { color: #fff }
        </style>
        """;

    private const string Body = """<body><nav><a href="../">&larr; BloomCoin live view</a></nav>""";

    public static void Configure(OpenApiOptions options)
    {
        ApiSchemas.Configure(options);
        options.AddDocumentTransformer((document, _, _) =>
        {
            document.Info.Title = "BloomCoin node";
            document.Info.Version = typeof(ApiDescription).Assembly.GetName().Version!.ToString(3);
            document.Info.Description = "Queries and controls a node, and submits transactions. Amounts are integers in units: 10^8 units are one BLOOM. Hashes, transaction ids and "
                + "addresses are 64 hexadecimal digits. Errors are problem details (RFC 9457).";
            document.Servers = [new OpenApiServer { Url = ".." }];   // the server from which clients got the document, relative to it, also below a path of a proxy
            document.Components ??= new OpenApiComponents();
            document.Components.SecuritySchemes = new Dictionary<string, IOpenApiSecurityScheme>(StringComparer.Ordinal)
            {
                [Scheme] = new OpenApiSecurityScheme
                {
                    Type = SecuritySchemeType.Http,
                    Scheme = "bearer",
                    Description = "Bloom:Http:Token, or one of Bloom:Http:Tokens. A node of a private network needs one for every route.",
                },
            };
            return Task.CompletedTask;
        });
        options.AddOperationTransformer((operation, context, _) =>
        {
            // A generated client sends its token only to operations that name one, and may meet a closed node later.
            operation.Security = [new OpenApiSecurityRequirement { [new OpenApiSecuritySchemeReference(Scheme, context.Document)] = [] }];
            if (context.Description.ActionDescriptor.EndpointMetadata.OfType<RightRequirement>()
                .LastOrDefault() is { IsPublic: false } needed)
                operation.Description = $"{operation.Description} Needs the right to {needed.Right.Name}.".TrimStart();
            else if (!context.ApplicationServices.GetRequiredService<WebSettings>().IsClosed())
                operation.Security.Add([]);   // the token is optional
            return Task.CompletedTask;
        });
    }

    /// <summary>Returns whether a request is for the page or one of its files.</summary>
    public static bool IsPage(HttpContext context) =>
        context.Request.Path.StartsWithSegments($"/{Page}", StringComparison.Ordinal, out var rest)
        && !rest.StartsWithSegments($"/{ApiPath.Version}", StringComparison.OrdinalIgnoreCase);   // as the router compares

    public static void UseApiPage(this IApplicationBuilder application) => application.UseWhen(
        IsPage,
        branch =>
        {
            branch.Use((context, next) =>
            {
                context.Response.Headers.ContentSecurityPolicy = Policy;
                return next(context);
            });
            branch.UseSwaggerUI(page =>
            {
                page.RoutePrefix = Page;
                page.DocumentTitle = "BloomCoin API";
                page.SwaggerEndpoint($"../openapi/{ApiPath.Version}.json", ApiPath.Version);
                page.DisplayRequestDuration();
                page.HeadContent = Head;
                var template = page.IndexStream;
                page.IndexStream = () => AddLinkBack(template());
            });
        });

    private static MemoryStream AddLinkBack(Stream template)
    {
        using var reader = new StreamReader(template);
        return new MemoryStream(Encoding.UTF8.GetBytes(reader.ReadToEnd().Replace("<body>", Body, StringComparison.Ordinal)));
    }
}
