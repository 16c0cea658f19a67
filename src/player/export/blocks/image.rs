//! A report as one tall image. Lengths are in pixels.

use qrcodegen::{QrCode, QrCodeEcc};

use crate::player::export::sheet::Sheet;
use crate::scene::svg::{self, Escaped};
use crate::scene::{ColorRole, DisplayList, Font, Pen, Point, View};
use crate::views::Rect;

use super::{Block, CONTENT_WIDTH, Figure, Highlight, Link, MAX_HIGHLIGHTS, Report};

const MARGIN: f32 = 40.0;
const GAP: f32 = 10.0;
const TITLE_FONT: Font = Font::BODY.size(26.0).bold();
const HEADING_FONT: Font = Font::BODY.size(18.0).bold();
const TABLE_FONT: Font = Font::BODY.size(13.0);
const CORNER_RADIUS: f32 = 8.0;
/// The side of a QR code's module.
const MODULE: f32 = 2.0;

impl Report {
    /// Returns an SVG image whose links can be clicked. Its description holds the comparison's link too.
    pub fn svg(&self) -> String {
        let (mut list, mut anchors) = (DisplayList::default(), String::new());
        let view = self.draw(&mut list, &mut |sheet, Link { label, url, shows_url }| {
            anchors += &format!(
                "<a href=\"{}\"><rect y=\"{}\" width=\"100%\" height=\"{}\" fill-opacity=\"0\"/></a>\n",
                Escaped(url),
                sheet.area.y as u32,
                Font::BODY.line_height() as u32
            );
            match shows_url {
                true => sheet.paragraph(url, Font::NOTE, 0.0),
                false => sheet.paragraph(label, Font::BODY.color(ColorRole::Focus), 0.0),
            }
        });
        svg::paint(&list, &view, &self.title, &self.url).replace("</svg>", &(anchors + "</svg>"))
    }

    /// Draws the report for a PNG, with its links as QR codes. Returns the view to paint it with.
    pub fn draw_for_pixels(&self, list: &mut DisplayList) -> View {
        self.draw(list, &mut |sheet, Link { label, url, .. }| match QrCode::encode_text(url, QrCodeEcc::Low) {
            Ok(code) => {
                sheet.paragraph(label, Font::NOTE, 0.0);
                sheet.take(GAP);
                draw_qr_code(sheet, &code);
            }
            Err(_) => {
                sheet.paragraph(&tr!("The link is too long for a QR code. The other formats have it."), Font::NOTE, 0.0)
            }
        })
    }

    fn draw(&self, list: &mut DisplayList, draw_link: &mut dyn FnMut(&mut Sheet, &Link)) -> View {
        let mut sheet =
            Sheet { list, area: Rect { x: MARGIN, y: MARGIN, width: CONTENT_WIDTH, height: f32::INFINITY } };
        sheet.paragraph(&self.title, TITLE_FONT, 0.0);
        for block in &self.blocks {
            sheet.take(GAP);
            match block {
                Block::Heading(text) => {
                    sheet.take(2.0 * GAP);
                    sheet.paragraph(text, HEADING_FONT, 0.0);
                }
                Block::Paragraph(text) => sheet.paragraph(text, Font::BODY, 0.0),
                Block::Note(text) => sheet.paragraph(text, Font::NOTE, 0.0),
                Block::List(items) => items.iter().for_each(|item| sheet.bullet(item, Font::BODY)),
                Block::Highlights(highlights) => draw_highlights(&mut sheet, highlights),
                Block::Table(table) => sheet.table(table, TABLE_FONT),
                Block::Design(design) => {
                    let area = sheet.take(design.size.1);
                    sheet.list.append(&design.list, Point::new(area.x, area.y), 0);
                    draw_border(sheet.list, area);
                }
                Block::Charts(charts) => charts.chunks(2).for_each(|row| draw_chart_row(&mut sheet, row)),
                Block::Diagram(source) => source.lines().for_each(|line| sheet.paragraph(line, Font::NOTE, 0.0)),
                Block::Link(link) => draw_link(&mut sheet, link),
            }
        }
        let height = (sheet.area.y + MARGIN).ceil();
        View { width: CONTENT_WIDTH + 2.0 * MARGIN, height, theme: Report::THEME, ..View::default() }
    }
}

fn draw_border(list: &mut DisplayList, Rect { x, y, width, height }: Rect) {
    list.over.rect(Point::new(x, y), (width, height), CORNER_RADIUS, None, Some(Pen::new(ColorRole::Faint, 1.0)));
}

fn draw_chart_row(sheet: &mut Sheet, charts: &[Figure]) {
    let (width, height) = charts[0].size;
    let area = sheet.take(height + GAP);
    for (chart, x) in charts.iter().zip([area.x, area.right() - width]) {
        sheet.list.append(&chart.list, Point::new(x, area.y), 0);
    }
}

fn draw_highlights(sheet: &mut Sheet, highlights: &[Highlight]) {
    let pitch = (CONTENT_WIDTH + GAP) / MAX_HIGHLIGHTS as f32;
    let free = sheet.area;
    let card = |index: usize| Rect { x: free.x + index as f32 * pitch, width: pitch - GAP, ..free };
    let mut height: f32 = 0.0;
    for (index, Highlight { name, values, change, is_better }) in highlights.iter().enumerate() {
        let mut text = Sheet { list: sheet.list, area: card(index) };
        let color = if *is_better { ColorRole::Good } else { ColorRole::WarnText };
        text.take(GAP);
        text.paragraph(name, Font::NOTE, GAP);
        text.paragraph(values, HEADING_FONT, GAP);
        text.paragraph(change, Font::BODY.bold().color(color), GAP);
        height = height.max(text.area.y + GAP - free.y);
    }
    (0..highlights.len()).for_each(|index| draw_border(sheet.list, Rect { height, ..card(index) }));
    sheet.take(height);
}

fn draw_qr_code(sheet: &mut Sheet, code: &QrCode) {
    let area = sheet.take(code.size() as f32 * MODULE);
    for row in 0..code.size() {
        for column in (0..code.size()).filter(|column| code.get_module(*column, row)) {
            let at = Point::new(area.x + column as f32 * MODULE, area.y.ceil() + row as f32 * MODULE);
            sheet.list.over.rect(at, (MODULE, MODULE), 0.0, Some(ColorRole::Text), None);
        }
    }
}
